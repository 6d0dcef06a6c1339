// Checks that every issued certificate reaches every node's issuance log once faults have stopped.
// Detects: a certificate that is never appended, a lagging replica, a stalled log.
// Misses: delays before then.

import { isImported } from '../../../../core/features/ca/imported.ts';
import { type Checker, on } from '../../../check/checker.ts';
import type { Wait } from '../../../world/wait.ts';
import type { WorldView } from '../../../world/world.ts';
import { canGrow, LOG, logReplicasOf, votesOn } from '../state.ts';

export function logCompleteness(): Checker {
  let isStuck = false;
  return {
    name: 'log-completeness',
    assumesHonestPeers: true,
    ...on({}),
    unsettled: (world) => {
      isStuck = logReplicasOf(world).length > 0 && !canGrow(world);
      const reason = lacking(world);
      return reason && world.excused('stalled-log', isStuck) ? undefined : reason;
    },
    marks: () => new Map(isStuck ? [['too many log voters lost their votes', 1]] : []),
  };
}

function lacking(world: WorldView): Wait | undefined {
  const replicas = logReplicasOf(world);
  for (const { index, disk } of replicas) {
    for (const { kind, id, fields } of disk.records()) {
      if (kind !== 'certificate' || fields['made'] === undefined || isImported({ fields }))
        continue;
      world.judged();
      const behind = replicas.find((replica) => !replica.disk.get('log.place', `${LOG}/${id}`));
      if (behind === undefined) continue;
      const size = votesOn(behind.disk)?.place ?? 0;
      return {
        reason: `the log of n${behind.index}, of size ${size}, lacks certificate ${id} of n${index}`,
        records: [`certificate/${id}`],
      };
    }
  }
  return undefined;
}
