// Checks that the voters follow the members, and what `akamu ready --wait` reports about them.
// Detects: a node that reports fault tolerance although it counts on a voter that was lost before
// it started; once faults have stopped, a replica that never votes, or a wait that never ends.
// Misses: voters that are lost while the reporting node runs; how long a change takes.

import { faultTolerance } from '../../../../core/features/issuance-log/fault-tolerance.ts';
import { type LogReplica, logOf } from '../../../../core/features/issuance-log/replica.ts';
import { type Checker, on } from '../../../check/checker.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import type { Wait } from '../../../world/wait.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { canGrow, LOG, logReplicasOf } from '../state.ts';

/** Only the holder of this lease changes the voters. */
const WRITE_SLOT = [`lease/log/${LOG}`];

export function logVoters(): Checker {
  /** By machine: the IDs that any machine has had since its process started. */
  const existed = new Map<number, Set<string>>();
  const hooks = on({
    start: ({ node, id }, { nodes }) => {
      for (const ids of existed.values()) ids.add(id);
      existed.set(node, new Set(nodes.map((each) => each.id)));
    },
    step: ({ node }, world) => {
      const replica = replicaOf(world.nodes[node]!);
      if (replica === undefined) return;
      const { voters } = replica.log.slot!.votes;
      const lost = voters.filter((voter) => !existed.get(node)!.has(voter));
      if (lost.length === 0 || faultTolerance(replica).state !== 'full') return;
      world.judged();
      if (2 * (voters.length - lost.length - 1) > voters.length) return;
      const claim = `reports that the voters ${voters.join()} can lose a node, but ${lost.join()} no longer exists`;
      return nodeFinding(world, 'the log is reported fault tolerant only if it is', node, claim);
    },
  });
  return { name: 'log-voters', assumesHonestPeers: true, ...hooks, unsettled };
}

function unsettled(world: WorldView): Wait | undefined {
  for (const node of logReplicasOf(world)) {
    const replica = replicaOf(node);
    if (replica === undefined) continue;
    world.judged();
    const tolerance = faultTolerance(replica);
    if (tolerance.state === 'settling')
      return { reason: `n${node.index} waits for ${tolerance.awaited}`, records: WRITE_SLOT };
    const { voters } = replica.log.slot!.votes;
    if (!voters.includes(node.id) && !world.excused('stalled-log', !canGrow(world)))
      return {
        reason: `n${node.index} is not among the voters ${voters.join()}`,
        records: WRITE_SLOT,
      };
  }
  return undefined;
}

/** Undefined unless the node is ready and has loaded its log. */
function replicaOf({ node, isReady }: NodeView): LogReplica | undefined {
  const replica = isReady ? logOf(node!.context) : undefined;
  return replica?.log.slot && replica;
}
