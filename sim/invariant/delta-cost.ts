// Checks each delta that a node sends: it stays within its limits, and has no record that its receiver
// has or was sent earlier in the chain. If more is to follow, it moves the cursor and starts with the
// urgent records.
// Detects: wasted transfers, which leave every result correct. Misses: a delta that is smaller than
// it could be; the limits for a new node; an urgent record that is left for a later delta.

import { keyText, nodeOf, type StoredRecord } from '../../core/crdt/record.ts';
import { covers, dotText, type VersionVector } from '../../core/crdt/version-vector.ts';
import { originalVector } from '../../core/gossip/sync/vector-codec.ts';
import { isJsonObject, type Json, type JsonObject } from '../../core/lib/json.ts';
import { type Checker, on } from '../check/checker.ts';
import { decodeRecords } from '../check/deltas.ts';
import { nodeFinding, recordText } from '../check/explanation.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a delta is bounded, puts urgent records first, and repeats nothing';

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
        unsent(delta, records) ??
        overtaken(delta, records, world, node);
      return wrong === undefined ? undefined : nodeFinding(world, INVARIANT, node, wrong);
    },
  });
  return { name: 'delta-cost', assumesHonestPeers: true, ...hooks };
}

/** Records that share a dot count as one, because a delta must not end between them. */
function oversized(delta: JsonObject, records: readonly StoredRecord[], { options }: WorldView) {
  const dots = new Set(records.map(({ dot }) => dotText(dot))).size;
  // A new node gets larger deltas.
  if (dots === 1 || countNodes(delta) === 1) return undefined;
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

/** Urgent records may take half of a partial delta, except of one for a new node or a full sync. */
function overtaken(
  delta: JsonObject,
  records: readonly StoredRecord[],
  world: WorldView,
  node: number,
): string | undefined {
  if (delta['complete'] !== null || delta['next'] === null || countNodes(delta) < 2)
    return undefined;
  const { schema } = world.nodes[node]!.node!.context.replica;
  const { pageRecords, pageBytes } = world.options;
  const head = records.findIndex((record) => !schema.isUrgent(record));
  const late = records.findIndex((record, at) => at > head && schema.isUrgent(record));
  if (head < 0 || late < 0 || head >= pageRecords / 2) return undefined;
  if (JSON.stringify(records.filter((record) => schema.isUrgent(record))).length > pageBytes / 3)
    return undefined;
  // A delta that has lost an invalid record only looks partial.
  if (world.excused('disk-repair', world.ledger.mayBeDamaged(node))) return undefined;
  return `sends the urgent ${recordText(records[late]!)} after ${recordText(records[head]!)}`;
}

/** The nodes of which the receiver has seen a write. */
function countNodes({ base }: JsonObject): number {
  return new Set([...vectorIn(base).keys()].map(nodeOf)).size;
}

const NOTHING: VersionVector = new Map();

function vectorIn(json: Json | undefined): VersionVector {
  return (json !== undefined && originalVector(json)) || NOTHING;
}
