// Checks that what a node keeps in memory matches its disk, whenever all its commits are durable: the
// record cache with its Bloom filter, the index of recent records, the manifest and the replica state.
// The rows of each commit are compared at once, and everything else now and then.
// Detects: a stale entry, before anything reads it; state that a restart would change.
// Misses: an entry that is wrong only between two comparisons; the order of evictions.

import { sameJson } from '../../core/crdt/canonical.ts';
import { replicaFrom } from '../../core/crdt/metadata.ts';
import { isLocal, keyText, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import { type ReplicaState, vectorOf } from '../../core/crdt/replica.ts';
import { coversAll, dotText } from '../../core/crdt/version-vector.ts';
import type { State } from '../../core/runtime/state.ts';
import { type Checker, countPersists, type Finding, on } from '../check/checker.ts';
import { nodeFinding, recordFinding, versionText } from '../check/explanation.ts';
import { explainVersions } from '../check/versions.ts';
import type { DiskView } from '../world/observation.ts';
import type { SimApp } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'memory matches the disk';
/** The fewest commits between two full comparisons. A large disk gets one for each four of its rows. */
const MIN_COMMITS = 16;
const ROWS_PER_COMMIT = 4;
/** The rows of the index of recent records that are compared at each position. */
const RANGE_ROWS = 2;

interface AtNode {
  /** The persists that are not durable yet. */
  unsynced: number;
  /** The keys that have changed since the last comparison. */
  readonly changed: RecordKey[];
  commitsLeft: number;
}

export function caches(): Checker {
  const nodes: AtNode[] = [];
  const hooks = on({
    start: ({ node }) => {
      nodes[node] = { unsynced: 0, changed: [], commitsLeft: MIN_COMMITS / 2 };
    },
    step: ({ node, effects }) => {
      for (const { kind } of effects) if (kind === 'persist') nodes[node]!.unsynced++;
    },
    durable: (seen, world) => {
      const { node, changes } = seen;
      const at = nodes[node]!;
      for (const { records, forget, local = [] } of changes)
        at.changed.push(...records, ...forget, ...local);
      at.unsynced -= countPersists(seen);
      at.commitsLeft--;
      if (at.unsynced > 0) return undefined;
      world.judged();
      const finding = compareRows(world, node, at.changed.splice(0));
      if (finding !== undefined || at.commitsLeft > 0) return finding;
      at.commitsLeft = Math.max(MIN_COMMITS, world.nodes[node]!.disk.size / ROWS_PER_COMMIT);
      return compareAll(world, node);
    },
  });
  return {
    name: 'caches',
    skipsIdleSteps: true,
    ...hooks,
    atEnd: (world) =>
      world.nodes.flatMap(({ index, isClean }) => (isClean && compareAll(world, index)) || []),
  };
}

function stateOf(world: WorldView, node: number): State<SimApp> {
  return world.nodes[node]!.node!.context as State<SimApp>;
}

function compareAll(world: WorldView, node: number): Finding | undefined {
  const { disk } = world.nodes[node]!;
  const { replica } = stateOf(world, node);
  const wrong = unsavedPart(replica, disk) ?? brokenPart(replica);
  if (wrong !== undefined) return nodeFinding(world, INVARIANT, node, wrong);
  return compareRows(world, node, disk.records());
}

function compareRows(
  world: WorldView,
  node: number,
  keys: Iterable<RecordKey>,
): Finding | undefined {
  const { disk } = world.nodes[node]!;
  const state = stateOf(world, node);
  for (const key of keys) {
    const row = disk.get(key.kind, key.id);
    const cached = state.cache.peek(key);
    if (cached !== undefined && !isSame(cached ?? undefined, row)) {
      const versions = { 'the disk has': row, 'the cache has': cached ?? undefined };
      const end = `n${node} caches ${textOf(cached)} of ${keyText(key)}, but its disk has ${textOf(row)}`;
      return { invariant: INVARIANT, nodes: [node], ...explainVersions(world, versions, end) };
    }
    const wrong = row && !isLocal(row) && misindexed(state, disk, row);
    if (wrong) return recordFinding(world, INVARIANT, node, key, wrong);
  }
  return undefined;
}

function misindexed({ recent, replica }: State<SimApp>, disk: DiskView, row: StoredRecord) {
  const { origin, seq } = row.dot;
  // Starting a little early also covers the dots of earlier versions.
  for (const afterSeq of [Math.max(0, seq - 1 - RANGE_ROWS), seq - 1]) {
    const indexed = recent?.rows(origin, afterSeq, RANGE_ROWS);
    if (indexed === undefined) continue;
    const stored = disk.range({ origin, afterSeq, limit: RANGE_ROWS });
    const isCurrent = (one: StoredRecord, at: number): boolean =>
      one.dot.seq === stored[at]!.dot.seq && isSame(one, disk.get(one.kind, one.id));
    if (indexed.length !== stored.length || !indexed.every(isCurrent))
      return `would serve other records of ${origin} after ${afterSeq} than its disk has`;
  }
  // The manifest may be incomplete until a scrub has ended.
  if (replica.scrub !== null || !replica.schema.isDeletable(row.kind)) return undefined;
  const entry = replica.manifest.get(keyText(row));
  if (entry && dotText(entry.dot) === dotText(row.dot)) return undefined;
  return `has ${textOf(entry)} of ${keyText(row)} in its manifest, but stores ${textOf(row)}`;
}

/** Describes the part of a replica that would differ after a restart. */
function unsavedPart(replica: ReplicaState, { metadata }: DiskView): string | undefined {
  const loaded = replicaFrom(replica.schema, metadata, replica.boot);
  if (loaded === undefined || 'broken' in loaded) return 'could not load its replica state again';
  const saved = durableParts(loaded);
  for (const [name, text] of Object.entries(durableParts(replica)))
    if (text !== saved[name]) return `has not saved the ${name} of its replica`;
  return undefined;
}

function durableParts(replica: ReplicaState): { readonly [name: string]: string } {
  const { origin, seq, seen, gcWatermark, ahead, digest, manifest, hasDigest } = replica;
  const sorted = (entries: Iterable<unknown>): string => [...entries].sort().join();
  return {
    'last dot': dotText({ origin, seq }),
    'version vector': `${seen.size} ${sorted(seen)}`,
    'GC watermark': `${gcWatermark.size} ${sorted(gcWatermark)}`,
    'dots beyond the vector': `${ahead.size} ${sorted(ahead)}`,
    digest: `${hasDigest} ${sorted(digest.sums)}`,
    'expiry watermarks': `${digest.horizonDay} ${replica.peerDay}`,
    manifest: sorted([...manifest].map(([key, { dot }]) => `${key} ${dotText(dot)}`)),
    'established flag': `${replica.isEstablished}`,
  };
}

function brokenPart(replica: ReplicaState): string | undefined {
  const { seen, ahead, gcWatermark, pruning, digest } = replica;
  if (!coversAll(vectorOf(replica), gcWatermark)) return 'has a GC watermark beyond its vector';
  if ([...ahead].some(([origin, seq]) => seq <= (seen.get(origin) ?? 0)))
    return 'counts a dot that its vector covers as beyond it';
  if ([...digest.sums.keys()].some((day) => day >= 0 && day < digest.horizonDay))
    return 'keeps a sum of its digest for a day before its expiry watermark';
  return pruning.doneMs > pruning.beforeMs ? 'has pruned beyond its watermark' : undefined;
}

/** A dot identifies the content of a replicated record. Local records have none. */
function isSame(a: StoredRecord | undefined, b: StoredRecord | undefined): boolean {
  if (a === undefined || b === undefined || a === b) return a === b;
  if (isLocal(a)) return sameJson(a.fields, b.fields);
  return a.dot.origin === b.dot.origin && a.dot.seq === b.dot.seq;
}

function textOf(record: StoredRecord | null | undefined): string {
  return record ? versionText(record) : 'no version';
}
