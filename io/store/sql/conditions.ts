// Translates a selection into column conditions, from which each adapter builds its own SQL.
// Invariant: the columns and operators depend only on the selection's shape, and literals come from
// a closed set, so the number of distinct statements is bounded. No other value is ever inlined in
// SQL.

import type { Selection } from '../../../core/crdt/columns.ts';
import { INDEXED_STATES } from './tables.ts';

/** Columns in the order in which `recordOf` takes them. */
export const RECORD_COLUMNS = 'kind, id, origin, seq, fields';

export interface Condition {
  readonly column: 'kind' | 'owner' | 'name' | 'state' | 'expires_ms' | 'id';
  readonly operator: '=' | '<' | '>';
  readonly value: string | number;
  /** The value must appear as a literal: a partial index is only considered when its condition does. */
  readonly isWord: boolean;
}

export interface Query {
  readonly sql: string;
  readonly parameters: readonly (string | number)[];
}

const PARTIAL_KINDS: readonly string[] = ['order', 'authorization'];

export function conditionsOf(selection: Selection): readonly Condition[] {
  const { kind, owner, name, state, expiresBeforeMs, expiresAfterMs, afterId } = selection;
  const found: Condition[] = [];
  const add = (
    column: Condition['column'],
    operator: Condition['operator'],
    value: string | number | undefined,
    isWord = false,
  ): void => {
    if (value !== undefined) found.push({ column, operator, value, isWord });
  };
  add('kind', '=', kind, PARTIAL_KINDS.includes(kind));
  add('owner', '=', owner);
  add('name', '=', name);
  add('state', '=', state, isIndexedState(state));
  add('expires_ms', '<', expiresBeforeMs);
  add('expires_ms', '>', expiresAfterMs);
  // With a term, `termHits` applies the cursor. A second range would compete with the lookup by ID.
  if (selection.term === undefined) add('id', '>', afterId);
  return found;
}

/** A query for the IDs that a selection's term leads to, in order, as column `hit`. */
export function termHits({
  term,
  expiresAfterMs = -1,
  afterId = '',
}: Selection): Query | undefined {
  if (term === undefined) return undefined;
  const sql = `SELECT DISTINCT id AS hit FROM search_terms
    WHERE term = ? AND at_ms > ? AND id > ? ORDER BY hit`;
  return { sql, parameters: [term, Math.floor(expiresAfterMs), afterId] };
}

export function orderOf({ byExpiry }: Selection): string {
  return byExpiry ? 'expires_ms, id' : 'id';
}

/** Whether a partial index serves this state. */
export function isIndexedState(state: string | undefined): boolean {
  return state !== undefined && INDEXED_STATES.includes(state);
}
