// A node's journal keeps, outside its database, whatever took authority away. This file decides what
// goes in, and how it is merged back into a database before the node boots. Each kind of record has
// its own rule (core/crdt/journal-rule.ts).
// Invariant: a replay only adds what the database lacks, under an origin that has never written.
// Never here: the file, or when to replay (server/features/journal).

import type { KeyedHash } from '../crdt/digest.ts';
import type { JournalRule, Reapplied } from '../crdt/journal-rule.ts';
import { joinFields, leqFields } from '../crdt/merge.ts';
import {
  type Draft,
  distinctKeys,
  isLocal,
  keyOf,
  keyText,
  NO_EVENT,
  type RecordKey,
  type StoredRecord,
} from '../crdt/record.ts';
import { type Change, type ReplicaState, reincarnate, write } from '../crdt/replica.ts';
import type { Schema } from '../crdt/schema.ts';
import { isDigestKnown } from '../crdt/scrub.ts';
import { nextIncarnation } from '../gossip/sync/incarnation.ts';
import { assert } from '../lib/assert.ts';

type Rows = readonly (StoredRecord | undefined)[];

/** Entries by `keyText`, each the join of all that were journaled for its record. */
export type JournalEntries = Map<string, Draft>;

/** A write of a replay, with the key of the entry that it comes from. */
export interface ReplayWrite extends Reapplied {
  readonly entry: RecordKey;
}

/** A withdrawal that a database lacks. `entry` is its key in `JournalEntries`. */
export interface Withdrawal {
  readonly entry: string;
  readonly id: string;
  readonly noun: string;
  readonly name: string;
}

export interface Replayed {
  readonly state: ReplicaState;
  /** They commit together with the state. */
  readonly put: readonly StoredRecord[];
  readonly local: readonly StoredRecord[];
}

/** The entries that a commit adds to the journal. */
export function entriesFor(
  schema: Schema,
  commit: { readonly records: readonly Draft[]; readonly forget: readonly RecordKey[] },
  nowMs: number,
): readonly Draft[] {
  const entries: Draft[] = [];
  for (const record of commit.records) {
    const fields = ruleOf(schema, record)?.entry(record);
    if (fields !== undefined) entries.push({ ...keyOf(record), fields });
  }
  // A node that was away for long drops a deleted record without ever seeing its tombstone.
  for (const key of commit.forget) {
    if (!schema.isDeletable(key.kind) || ruleOf(schema, key) === undefined) continue;
    entries.push({ ...keyOf(key), fields: { dropped: Math.max(0, Math.floor(nowMs)) } });
  }
  return entries;
}

/** Whether the loss of this version is reported, even if the journal keeps nothing of it. */
export function countsAsData(schema: Schema, record: Draft): boolean {
  const rule = ruleOf(schema, record);
  return rule !== undefined && rule.isRoutine?.(record) !== true;
}

export function addEntry(schema: Schema, entries: JournalEntries, entry: Draft): void {
  const key = keyText(entry);
  const earlier = entries.get(key);
  const fields = earlier
    ? joinFields(schema, entry.kind, earlier.fields, entry.fields)
    : entry.fields;
  entries.set(key, { ...keyOf(entry), fields });
}

/** Whether the object of an entry has expired by this time. */
export function hasExpired(schema: Schema, entry: Draft, nowMs: number): boolean {
  const expiresMs = ruleOf(schema, entry)?.expiresMs?.(entry) ?? schema.expiresMsOf(entry);
  return expiresMs !== undefined && expiresMs < nowMs;
}

/** Whether the journal can drop an entry. `trustedMs` must have passed by a trusted clock. */
export function isObsolete(schema: Schema, entry: Draft, trustedMs: number): boolean {
  return hasExpired(schema, entry, trustedMs - (ruleOf(schema, entry)?.afterExpiryMs ?? 0));
}

/** What stays of an entry that an operator has the journal forget. */
export function permanentPart(schema: Schema, entry: Draft): Draft | undefined {
  const fields = ruleOf(schema, entry)?.permanent?.(entry);
  return fields && { ...keyOf(entry), fields };
}

/** The writes that put these entries in force. `rows` are their records, in the same order. */
export function planReplay(
  schema: Schema,
  entries: readonly Draft[],
  rows: Rows,
  nowMs: number,
): readonly ReplayWrite[] {
  return entries.flatMap((entry, at) => {
    const planned = ruleOf(schema, entry)?.reapply(entry, rows[at], nowMs) ?? [];
    return planned.map((each) => ({ ...each, entry: keyOf(entry) }));
  });
}

/** Whether a write would change `stored`, the database's version of its record. */
export function isMissing(schema: Schema, planned: Draft, stored: Draft | undefined): boolean {
  return stored === undefined || !leqFields(schema, planned.kind, planned.fields, stored.fields);
}

/** The records that `missingPart` looks up. */
export function keysToCompare(planned: readonly ReplayWrite[]): readonly RecordKey[] {
  return distinctKeys(planned.flatMap((each) => [each, each.equivalent ?? each])).map(keyOf);
}

/** The writes that would change the database, and those of them that an operator would notice. */
export function missingPart(
  schema: Schema,
  planned: readonly ReplayWrite[],
  stored: (key: RecordKey) => Draft | undefined,
): { readonly writes: readonly ReplayWrite[]; readonly withdrawals: readonly Withdrawal[] } {
  const isNew = (record: Draft): boolean => isMissing(schema, record, stored(record));
  const writes = planned.filter(isNew);
  const uncovered = writes.filter((each) => !each.isCoveredBy?.(stored(each)));
  const withdrawals = uncovered.flatMap(({ entry, noun, id, name = id, equivalent }) =>
    noun === undefined || (equivalent && !isNew(equivalent))
      ? []
      : { entry: keyText(entry), id, noun, name },
  );
  return { writes, withdrawals };
}

/** Call this before the first page: the stored origin's next dots may have been used and lost. */
export function beginReplay(state: ReplicaState): ReplicaState {
  return reincarnate(state, nextIncarnation(state));
}

/** Applies a page of writes. `rows` are the stored versions of their records, in the same order. */
export function replay(
  state: ReplicaState,
  writes: readonly Draft[],
  rows: Rows,
  hash?: KeyedHash,
): Replayed {
  const { schema } = state;
  const joined = new Map<string, Change>();
  writes.forEach((each, at) => {
    const key = keyText(each);
    const earlier = joined.get(key) ?? rows[at];
    if (!isMissing(schema, each, earlier)) return;
    const fields = joinFields(schema, each.kind, earlier?.fields ?? {}, each.fields);
    joined.set(key, { ...keyOf(each), before: rows[at], fields });
  });
  const changes = [...joined.values()];
  const replicated = changes.filter((change) => !isLocal(change));
  for (const change of replicated) {
    assert(schema.invalid(change) === undefined, `a replayed ${change.kind} must be valid`);
  }
  // Without a hash the digest becomes unknown, so the next scrub cannot notice lost rows.
  const update = write(state, isDigestKnown(state) ? hash : undefined, replicated);
  return {
    state: update.state,
    put: update.put,
    local: changes
      .filter(isLocal)
      .map(({ kind, id, fields }) => ({ kind, id, fields, dot: NO_EVENT })),
  };
}

function ruleOf(schema: Schema, { kind }: RecordKey): JournalRule | undefined {
  const rule = schema.kind(kind)?.journal;
  return rule === 'never' ? undefined : rule;
}
