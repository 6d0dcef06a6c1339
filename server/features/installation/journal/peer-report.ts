// What a node tells its peers about its journal, so that a loss ends once the cluster has made up for it,
// or an operator has accepted it on any node. It is sent with the shared settings.
// Invariant: a peer counts only while this node has all of its data. One that reports nothing, such as
// an earlier release, ends nothing.

import { object, type TypeOf, time } from '../../../../core/crdt/shape.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { unboundedList } from '../../../node/journal/lines.ts';
import { isVectorJson } from './loss.ts';

const isReport = object({
  /** When the node was running, and the time before it last accepted a loss. */
  periods: unboundedList(object({ fromMs: time, toMs: time })),
  /** The lost writes that it no longer reports. */
  accepted: isVectorJson,
});
export type PeerReport = TypeOf<typeof isReport>;

const hasReport = object({ journal: isReport });

export async function fetchReports(node: OperatorSide): Promise<readonly PeerReport[]> {
  const status = node.cluster && (await node.command({ kind: 'status' }));
  const members = status?.ok ? status.value.members : [];
  const synced = members.filter(({ reachable, lagEvents }) => reachable && lagEvents?.here === 0);
  // A peer that does not respond has a finding of its own.
  const fetched = synced.map(({ url }) => node.cluster!.fetchSettings(url).catch(() => undefined));
  return (await Promise.all(fetched)).filter(hasReport).map(({ journal }) => journal);
}
