// Operators as they lie in records, with types. A record is known by an id that is drawn for it; names
// are for people, and two sides of a partition can give one twice.
// Invariant: reading never changes anything, and no hash of a credential is shown to anybody.
// Never here: what is done to operators (core/operators).

import type { Transaction } from '../contract/akamu.ts';
import { LIMITS } from '../contract/limits.ts';
import { field, kind } from '../crdt/kind.ts';
import type { Draft } from '../crdt/record.ts';
import { object, text, time } from '../crdt/shape.ts';
import { hash, membersOf, textIn } from './kinds.ts';
import { casOf, roleOf } from './operator-rights.ts';
import { registerMember, storedStatus } from './records.ts';

export const OPERATOR = kind('operator', {
  fields: {
    made: field.first(object({ name: text, atMs: time })),
    credential: field.last(object({ hash })),
    /** The role, and the CAs that it is limited to: see operator-rights.ts. */
    role: field.last(text),
    rank: field.opaque(text),
    cas: field.opaque(text),
    status: field.status('active', 'disabled'),
    /** The hash of a client certificate that is accepted in place of the token. */
    certificate: field.last(),
    /** Sessions that began up to this time have ended, Unix ms. */
    ended: field.max,
  },
  isDeletable: true,
  isUrgent: true,
  columns: (fields) => ({ name: textIn(membersOf(fields['made'])['name']) }),
});

/** All that were not deleted, by name. */
export function operatorsOf(tx: Transaction): readonly Draft[] {
  const limit = LIMITS.operators;
  const states = ['active', 'disabled'].map((state) => ({ kind: 'operator', state, limit }));
  tx.need([], states);
  // The rows are as old as their load, and an operator may have been disabled since.
  const current = tx.records(
    states.flatMap((state) => tx.select(state)).map(({ kind, id }) => ({ kind, id })),
  );
  const found = current.flatMap((record) =>
    record && !tx.replica.schema.isTombstone(record) ? [record] : [],
  );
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
export function shownOperator(operator: Draft) {
  return {
    id: operator.id,
    name: operatorName(operator),
    role: roleOf(operator) ?? ('unknown' as const),
    cas: casOf(operator) ?? null,
    status: storedStatus(operator, 'status'),
    createdMs: OPERATOR.read(operator, 'made')?.atMs ?? null,
    createdBy: textIn(registerMember(operator, 'made', 'by')) ?? null,
    hasCertificate: typeof registerMember(operator, 'certificate', 'hash') === 'string',
  };
}

function keyOf(operator: Draft): string {
  return `${operatorName(operator)} ${operator.id}`;
}
