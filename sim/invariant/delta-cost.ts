// Checks each delta that a node sends: it stays within its limits, has nothing that its receiver has
// or was sent earlier in the chain, and moves the cursor if more is to follow.
// Detects: wasted transfers, which leave every result correct. Misses: a delta that is smaller than
// it could be; the limits for a new node; the order of urgent records.

import { keyText, nodeOf, type StoredRecord } from '../../core/crdt/record.ts';
import { covers, dotText, type VersionVector } from '../../core/crdt/version-vector.ts';
import { originalVector } from '../../core/gossip/sync/vector-codec.ts';
import { isJsonObject, type Json, type JsonObject } from '../../core/lib/json.ts';
import { type Checker, on } from '../check/checker.ts';
import { decodeRecords } from '../check/deltas.ts';
import { nodeFinding, recordText } from '../check/explanation.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a delta is bounded, makes progress and repeats nothing';

export function deltaCost(): Checker {
  const hooks = on({
    visible: ({ node, effect }, world) => {
      const delta =
        effect.kind === 'reply' ? effect.page : effect.kind === 'send-sync' && effect.push;
      // A repair adds the records that the receiver has asked for by key.
      if (!isJsonObject(delta) || 'repair' in delta) return undefined;
      const records = decodeRecords(delta['records']);
      if (records.length === 0) return undefined;
      world.judged();
      const wrong =
        oversized(delta, records, world) ??
        repeated(delta, records, world, node) ??
        unsent(delta, records);
      return wrong === undefined ? undefined : nodeFinding(world, INVARIANT, node, wrong);
    },
  });
  return { name: 'delta-cost', assumesHonestPeers: true, ...hooks };
}

/** Records that share a dot count as one, because a delta must not end between them. */
function oversized(delta: JsonObject, records: readonly StoredRecord[], { options }: WorldView) {
  const isNewcomer = new Set([...vectorIn(delta['base']).keys()].map(nodeOf)).size === 1;
  const dots = new Set(records.map(({ dot }) => dotText(dot))).size;
  if (isNewcomer || dots === 1) return undefined;
  if (dots > options.pageRecords) return `sends a delta of ${dots} records`;
  // The core only estimates the size.
  const bytes = dots < records.length ? 0 : JSON.stringify(delta['records']).length;
  return bytes > 1.25 * options.pageBytes ? `sends a delta of ${bytes} bytes` : undefined;
}

function repeated(
  { base, since, next }: JsonObject,
  records: readonly StoredRecord[],
  world: WorldView,
  node: number,
): string | undefined {
  const { schema } = world.nodes[node]!.node!.context.replica;
  // After a restart or a late record, the transfer goes back to its checkpoint.
  const isContinued =
    isJsonObject(since) &&
    isJsonObject(next) &&
    since['boot'] === next['boot'] &&
    since['generation'] === next['generation'];
  const { bulk, urgent }: JsonObject = isContinued ? since : {};
  const keys = new Set<string>();
  for (const record of records) {
    const had = [base, bulk, schema.isUrgent(record) ? urgent : undefined];
    if (keys.has(keyText(record)) || had.some((vector) => covers(vectorIn(vector), record.dot)))
      return `sends ${recordText(record)} to a peer that already has it`;
    keys.add(keyText(record));
  }
  return undefined;
}

/** The next delta would repeat all of this one if the cursor has passed none of its records. */
function unsent({ next }: JsonObject, records: readonly StoredRecord[]): string | undefined {
  if (!isJsonObject(next)) return undefined;
  const passed = [vectorIn(next['bulk']), vectorIn(next['urgent'])];
  const hasMoved = records.some(({ dot }) => passed.some((vector) => covers(vector, dot)));
  return hasMoved ? undefined : 'sends a partial delta whose cursor passes none of its records';
}

const NOTHING: VersionVector = new Map();

function vectorIn(json: Json | undefined): VersionVector {
  return (json !== undefined && originalVector(json)) || NOTHING;
}
