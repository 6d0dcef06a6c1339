// Whether programs on this host may use the admin API without credentials, as they may until the
// first operator exists.
// Invariant: a node that has ever had an operator never allows that again, even if every operator
// is deleted or lost. Never here: which routes always need credentials (server/api/route.ts).

import { heldEntries } from '../../runtime/held-entries.ts';
import { done } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { HAD_OPERATOR } from './journal-rule.ts';
import { loadOperators } from './operator.ts';

/** `unknown`: this node has no operator, but has not caught up with its peers either. */
export type Tokenless = 'allowed' | 'denied' | 'unknown';

export function tokenlessAccess(tx: Transaction) {
  const isDenied = hadOperator(tx) || holdsOperator(tx) || loadOperators(tx).length > 0;
  const access: Tokenless = isDenied ? 'denied' : tx.unready === undefined ? 'allowed' : 'unknown';
  return done<{ access: Tokenless }>({ access });
}

/** Adds `HAD_OPERATOR` to a database whose operators were stored by an earlier release. */
export function noteOperators(tx: Transaction): void {
  if (hadOperator(tx) || loadOperators(tx).length === 0) return;
  tx.write(HAD_OPERATOR, HAD_OPERATOR.fields);
}

/** Whether a held journal shows that an operator has existed. */
export function holdsOperator(tx: Transaction): boolean {
  return heldEntries(tx, 'operator').length > 0;
}

export function hadOperator(tx: Transaction): boolean {
  return tx.get(HAD_OPERATOR.kind, HAD_OPERATOR.id) !== undefined;
}
