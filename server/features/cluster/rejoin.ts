// What `akamu node rejoin` leaves in the database: no node keys, so that the next start creates new
// ones, and a record of the run.
// Invariant: both are one commit, and the record counts as audited only once that entry is stored.

import { flag, list, object, string, type TypeOf } from '../../../core/crdt/shape.ts';
import { clusterEvent } from '../../../core/features/cluster/events.ts';
import { parseJson } from '../../../core/lib/json.ts';
import { NODE_KEY_ENTRIES } from '../../../io/peer/identity/node-keys.ts';
import type { Store } from '../../../io/store/store.ts';
import type { ServerSide } from '../../api/route.ts';
import type { Engine } from '../../node/engine.ts';

const REJOIN = 'rejoin';
const isRejoin = object({
  former: string,
  /** The IDs of the other nodes that had been removed by then. */
  removed: list(string),
  user: string,
  time: string,
  isAudited: flag,
});
type Rejoin = TypeOf<typeof isRejoin>;

/** The last run of the command on this database, if any. */
export function readRejoin(metadata: ReadonlyMap<string, string>): Rejoin | undefined {
  const json: unknown = parseJson(metadata.get(REJOIN) ?? 'null');
  return isRejoin(json) ? json : undefined;
}

export function saveRejoin(store: Store, rejoin: Rejoin): Promise<void> {
  const meta = new Map<string, string | null>(NODE_KEY_ENTRIES.map((name) => [name, null]));
  meta.set(REJOIN, JSON.stringify(rejoin));
  return store.commit({ records: [], forget: [], meta });
}

/** Call it once the node is ready. */
export async function auditRejoin(
  store: Store,
  engine: Pick<Engine, 'unreadyReason'>,
  audit: ServerSide['audit'],
): Promise<void> {
  const rejoin = readRejoin(await store.meta());
  if (rejoin === undefined || rejoin.isAudited) return;
  const { former, user, time } = rejoin;
  audit.report(clusterEvent({ kind: 'node-rejoined', former, user, time, by: 'local operator' }));
  await audit.settled();
  if (engine.unreadyReason !== undefined) return;
  const meta = new Map([[REJOIN, JSON.stringify({ ...rejoin, isAudited: true })]]);
  await store.commit({ records: [], forget: [], meta });
}
