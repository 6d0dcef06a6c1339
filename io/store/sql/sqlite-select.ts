// Builds the SQLite query for a selection and chooses its index.
// Invariant: the SQL depends only on the selection's shape and a closed set of literals, so the
// number of prepared statements is bounded.

import type { Selection } from '../../../core/crdt/columns.ts';
import {
  conditionsOf,
  isIndexedState,
  orderOf,
  type Query,
  RECORD_COLUMNS,
  termHits,
} from './conditions.ts';

// The first index whose condition holds is named in the query, so that no plan depends on
// statistics. If none applies, the primary key is used to scan the kind in id order.
const INDEX_CHOICES: readonly {
  readonly index: string;
  readonly serves: (selection: Selection) => boolean;
}[] = [
  { index: 'orders_by_owner', serves: (s) => s.kind === 'order' && s.owner !== undefined },
  {
    index: 'authorizations_by_owner',
    serves: (s) => s.kind === 'authorization' && s.owner !== undefined,
  },
  { index: 'records_by_state', serves: (s) => isIndexedState(s.state) },
  { index: 'records_by_expiry', serves: (s) => s.expiresBeforeMs !== undefined },
];

/**
 * The page of whole records that a selection asks for. Filtering and sorting happen on the index;
 * only the rows of the page itself are then read.
 */
export function selectionQuery(selection: Selection): Query {
  const parameters: (string | number)[] = [];
  const conditions = conditionsOf(selection).map(({ column, operator, value, isWord }) => {
    // A partial index is only considered when its condition appears as a literal.
    if (isWord) return `${column} ${operator} '${value}'`;
    parameters.push(value);
    return `${column} ${operator} ?`;
  });
  const hits = termHits(selection);
  if (hits !== undefined) {
    conditions.push(`id IN (${hits.sql})`);
    parameters.push(...hits.parameters);
  }
  const choice = INDEX_CHOICES.find(({ serves }) => serves(selection));
  const hint = choice === undefined ? '' : ` INDEXED BY ${choice.index}`;
  parameters.push(selection.limit);
  const where = conditions.join(' AND ');
  const order = orderOf(selection);
  const page = `SELECT rowid FROM records${hint} WHERE ${where} ORDER BY ${order} LIMIT ?`;
  const sql = `SELECT ${RECORD_COLUMNS} FROM records WHERE rowid IN (${page}) ORDER BY ${order}`;
  return { sql, parameters };
}
