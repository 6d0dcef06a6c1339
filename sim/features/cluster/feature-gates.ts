// Checks feature gates against the releases that the machines really run.
// Detects: a first opening while a member or configured peer runs an earlier release; a gated record
// that is created before any opening, or although the node has stored that a member is older; gates
// that stay closed in a fully upgraded cluster. Misses: gated messages, which older nodes reject.

import { registerMember, storedStatus } from '../../../core/crdt/fields.ts';
import { keyText, type Record } from '../../../core/crdt/record.ts';
import { type Checker, type Finding, on } from '../../check/checker.ts';
import { recordFinding } from '../../check/explanation.ts';
import { storedBy } from '../../check/writes.ts';
import { mayCall } from '../../world/peer-urls.ts';
import type { NodeView, WorldView } from '../../world/world.ts';

const INVARIANT = 'a gated feature is used only when every member supports it';

/** By record kind, the members of `made` that earlier releases would ignore. */
const GATED: { readonly [kind: string]: readonly string[] } = {
  eab: ['grants', 'profile'],
  authorization: ['grantedBy'],
};

export function featureGates(): Checker {
  let hasOpened = false;
  const created = new Set<string>();
  const removed = new Set<string>();

  const judge = (record: Record, writer: NodeView, world: WorldView): Finding | undefined => {
    if (record.kind === 'node' && storedStatus(record, 'status') === 'removed')
      removed.add(record.id);
    const opens = !hasOpened && announcesOpening(record);
    if (!opens && (!isGated(record) || created.has(keyText(record)))) return undefined;
    hasOpened ||= opens;
    created.add(keyText(record));
    world.judged();
    const older = world.cluster.find((peer) => {
      if (peer.release === undefined || removed.has(peer.id)) return false;
      // Another machine that has or had the same ID may have announced a different release.
      if (world.ledger.wasDisplaced(peer.id)) return false;
      const known = writer.disk.get('node', peer.id);
      if (!opens) return known && registerMember(known, 'announcement', 'protocol') === 0;
      return (
        known ?? (writer.peerList === 'all' && mayCall(writer.index, peer.index, world.options))
      );
    });
    if (hasOpened && older === undefined) return undefined;
    const what = opens ? 'opens the gates' : `creates ${keyText(record)}`;
    const why = older ? `n${older.index} runs an earlier release` : 'no gate has opened';
    return recordFinding(world, INVARIANT, writer.index, record, `${what}, but ${why}`);
  };

  return {
    name: 'feature-gates',
    assumesHonestPeers: true,
    ...on({
      step: (seen, world) => {
        const records = world.options.nodes > 1 ? storedBy(seen) : [];
        return records.map((record) => judge(record, world.nodes[seen.node]!, world)).find(Boolean);
      },
    }),
    unsettled: ({ nodes, cluster }) => {
      // A configured peer that is gone may never have answered, which blocks the first opening.
      const isComplete = nodes.length > 1 && cluster.length === nodes.length;
      if (!isComplete || cluster.some(({ release }) => release !== undefined)) return undefined;
      const closed = cluster.find(({ disk, id }) => !announcesOpening(disk.get('node', id)));
      return closed && `the gates of n${closed.index} are closed, although no node is older`;
    },
  };
}

function announcesOpening(record: Record | undefined): boolean {
  return record?.kind === 'node' && Number(registerMember(record, 'announcement', 'opened')) > 0;
}

function isGated(record: Record): boolean {
  const members = GATED[record.kind] ?? [];
  return members.some((member) => registerMember(record, 'made', member) !== undefined);
}
