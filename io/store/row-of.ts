// Turns a record into a row. This needs the schema and so the whole core: keep it out of workers.
// Invariant: every adapter can store a row that was made here; recordOf(rowOf(r)) equals r.

import { takeFieldsText } from '../../core/crdt/canonical.ts';
import type { Record } from '../../core/crdt/record.ts';
import { assert } from '../../core/lib/assert.ts';
import { SCHEMA } from '../../core/modules.ts';
import {
  isStorable,
  KEY_LIMITS,
  MAX_FIELDS_BYTES,
  type Row,
  refuse,
  requireKey,
  requireSize,
  requireText,
} from './row.ts';

// JSON writes a control character as six bytes, and nothing as more.
assert(6 * SCHEMA.maxFieldsSize <= MAX_FIELDS_BYTES, 'what the core lets in can be stored');

/** The row of a record. Throws `refused` when no database could hold it under its key. */
export function rowOf(record: Record): Row {
  const { kind, id, dot, fields } = record;
  requireKey(record);
  requireText('origin', dot.origin, KEY_LIMITS.originBytes);
  if (!Number.isSafeInteger(dot.seq) || dot.seq < 0) refuse(`seq ${dot.seq} of ${kind} ${id}`);
  const text = takeFieldsText(fields);
  requireSize(`the fields of ${kind} ${id}`, text);
  const { owner, name, state, expiresMs } = SCHEMA.columnsOf(record);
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
 * A column only serves selecting. Text that a database cannot hold is left out of the column, not
 * refused: a peer may send any field, and must not be able to stop this node with one.
 */
function columnText(text: string | undefined): string | null {
  return text === undefined || !isStorable(text) ? null : text;
}
