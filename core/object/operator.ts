// Operators as they lie in records, with types. A record is known by an id that is drawn for it; names
// are for people, and two sides of a partition can give one twice.
// Invariant: reading never changes anything, and no hash of a credential is shown to anybody.
// Never here: what is done to operators (core/operators).

import { LIMITS } from '../contract/limits.ts';
import { isTombstone } from '../crdt/schema.ts';
import type { JsonObject } from '../lib/json.ts';
import type { Draft, Transaction } from '../runtime/transaction.ts';
import { casOf, roleOf } from './operator-rights.ts';
import { registerMember, storedStatus } from './records.ts';

/** All that were not deleted, by name. */
export function operatorsOf(tx: Transaction): readonly Draft[] {
  const limit = LIMITS.operators;
  const states = ['active', 'disabled'].map((state) => ({ kind: 'operator', state, limit }));
  tx.need([], states);
  // The rows are as old as their load, and an operator may have been disabled since.
  const current = tx.records(
    states.flatMap((state) => tx.select(state)).map(({ kind, id }) => ({ kind, id })),
  );
  const found = current.flatMap((record) => (record && !isTombstone(record) ? [record] : []));
  return found.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

/** Format 6 nodes put this before the hashes of an operator who is limited to some CAs. */
const LIMITED = 'limited-';

/** The hash of an operator's token or client certificate; empty if there is none. */
export function hashOf(operator: Draft, field: 'credential' | 'certificate'): string {
  const hash = registerMember(operator, field, 'hash');
  if (typeof hash !== 'string') return '';
  return hash.startsWith(LIMITED) ? hash.slice(LIMITED.length) : hash;
}

export function operatorName(operator: Draft): string {
  return String(registerMember(operator, 'made', 'name') ?? operator.id);
}

/** What operators see of each other. */
export function shownOperator(operator: Draft): JsonObject {
  return {
    id: operator.id,
    name: operatorName(operator),
    role: roleOf(operator) ?? 'unknown',
    cas: casOf(operator) ?? null,
    status: storedStatus(operator, 'status'),
    createdMs: registerMember(operator, 'made', 'atMs') ?? null,
    createdBy: registerMember(operator, 'made', 'by') ?? null,
    hasCertificate: typeof registerMember(operator, 'certificate', 'hash') === 'string',
  };
}

function keyOf(operator: Draft): string {
  return `${operatorName(operator)} ${operator.id}`;
}
