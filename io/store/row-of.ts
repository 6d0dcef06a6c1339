// Turns a record into a row. This needs the schema and so the whole core: keep it out of workers.
// Invariant: every adapter can store a row that was built here; recordOf(rowOf(r)) equals r.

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

// In the worst case, a control character, JSON expands one byte to six.
assert(6 * SCHEMA.maxFieldsSize <= MAX_FIELDS_BYTES, 'what the core lets in can be stored');

/** Converts a record to a row. Throws `refused` if its key could not be stored. */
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
 * Columns are used only for selecting. Unstorable text is left out of the column instead of being
 * rejected: a peer may send any field value, and must not be able to stop this node with one.
 */
function columnText(text: string | undefined): string | null {
  return text === undefined || !isStorable(text) ? null : text;
}
