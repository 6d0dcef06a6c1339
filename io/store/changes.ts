// Turns a batch of records into the rows to write and delete, as the schema indexes them.
// Invariant: every adapter can store a row that was built here; recordOf(rowOf(r)) equals r.

import { takeFieldsText } from '../../core/crdt/canonical.ts';
import type { SearchTerm } from '../../core/crdt/columns.ts';
import type { RecordKey, StoredRecord } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import {
  type FoundRow,
  isStorable,
  KEY_LIMITS,
  keyText,
  type Row,
  refuse,
  requireKey,
  requireMeta,
  requireSize,
  requireText,
  rowToRecord,
} from './row.ts';
import type { Batch, TermRow } from './store.ts';

/** A batch ready to write: only the last change to each key, and all of it storable. */
export interface Changes {
  readonly rows: readonly Row[];
  readonly terms: readonly TermRow[];
  /** Records whose stored version may have terms that must be deleted. */
  readonly revised: readonly RecordKey[];
  /** Those terms. The store adds them once it has read the stored versions. */
  readonly stale: readonly TermRow[];
  /** Terms whose entries before a time have passed their retention. */
  readonly outdated: readonly (readonly [term: string, beforeMs: number])[];
  readonly forget: readonly RecordKey[];
  readonly put: readonly (readonly [key: string, value: string])[];
  readonly drop: readonly string[];
}

/** Throws `refused` when some of the batch could not be stored in every database. */
export function changesOf(schema: Schema, batch: Batch): Changes {
  const { records, forget, meta } = batch;
  requireMeta(meta);
  for (const key of forget) requireKey(key);
  const forgotten = new Set(forget.map(keyText));
  const rows: Row[] = [];
  const terms: TermRow[] = [...(batch.terms ?? [])];
  const keys = forget.map(({ kind, id }) => ({ kind, id }));
  // The terms of a pruned record go with it. Those of other kinds have their own retention.
  const isPrunable = ({ kind }: RecordKey): boolean => schema.kind(kind)?.prunableMs !== undefined;
  const revised = keys.filter(isPrunable);
  const outdated = new Map<string, number>();
  for (const [key, record] of new Map(records.map((each) => [keyText(each), each]))) {
    const { kind, id, fields } = record;
    if (!forgotten.has(key)) rows.push(recordToRow(schema, record));
    else if (isPrunable(record)) continue;
    if (schema.kind(kind)?.mayDropTerms?.(fields)) revised.push({ kind, id });
    for (const { term, atMs, retentionMs } of storableTerms(schema, record)) {
      terms.push([term, atMs, id]);
      if (retentionMs !== undefined) outdated.set(term, Date.now() - retentionMs);
    }
  }
  const put: [string, string][] = [];
  const drop: string[] = [];
  for (const [key, value] of meta) {
    if (value === null) drop.push(key);
    else put.push([key, value]);
  }
  return { rows, terms, revised, stale: [], outdated: [...outdated], forget: keys, put, drop };
}

/** Adds the terms that the `stored` versions of the revised records have, and the new ones lack. */
export function withStaleTerms(
  schema: Schema,
  changes: Changes,
  stored: readonly (FoundRow | undefined)[],
): Changes {
  const kept = new Set(changes.terms.map((term) => term.join('\0')));
  const previous = stored.flatMap((row) => {
    try {
      return row === undefined ? [] : termRowsOf(schema, rowToRecord(...row));
    } catch {
      // A corrupt row must not block the write that repairs it. Searches ignore leftover terms.
      return [];
    }
  });
  return { ...changes, stale: previous.filter((term) => !kept.has(term.join('\0'))) };
}

export function termRowsOf(schema: Schema, record: StoredRecord): readonly TermRow[] {
  return storableTerms(schema, record).map(({ term, atMs }) => [term, atMs, record.id]);
}

/** Converts a record to a row. Throws `refused` if its key could not be stored. */
export function recordToRow(schema: Schema, record: StoredRecord): Row {
  const { kind, id, dot, fields } = record;
  requireKey(record);
  requireText('origin', dot.origin, KEY_LIMITS.originBytes);
  if (!Number.isSafeInteger(dot.seq) || dot.seq < 0) refuse(`seq ${dot.seq} of ${kind} ${id}`);
  const text = takeFieldsText(fields);
  requireSize(`the fields of ${kind} ${id}`, text);
  const { owner, name, state, expiresMs } = schema.columnsOf(record);
  return [
    kind,
    id,
    dot.origin,
    dot.seq,
    columnText(owner),
    columnText(name),
    columnText(state),
    expiresMs ?? null,
    text,
  ];
}

/**
 * Columns are used only for selecting. Unstorable text is left out of the column instead of being
 * rejected: a peer may send any field value, and must not be able to stop this node with one.
 */
function columnText(text: string | undefined): string | null {
  return text === undefined || !isStorable(text) ? null : text;
}

function storableTerms(schema: Schema, { kind, fields }: StoredRecord): readonly SearchTerm[] {
  const terms = schema.kind(kind)?.terms?.(fields) ?? [];
  return terms.filter(({ term }) => isStorable(term));
}
