// The operator record and its typed accessors. Records have random ids, because both sides of a
// partition can assign the same name. The commands are in core/features/operators.
// Invariant: reading changes nothing, and token hashes are never shown.

import type { Selection } from '../../crdt/columns.ts';
import { asString, registerMember, registerObject, storedStatus } from '../../crdt/fields.ts';
import { field, kind } from '../../crdt/kind.ts';
import type { Draft, StoredRecord } from '../../crdt/record.ts';
import { count, hash, object, text, time } from '../../crdt/shape.ts';
import { fromBase64Url, toHex } from '../../lib/bytes.ts';
import { DAY_MS } from '../../lib/time.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { OPERATOR_RULE } from './journal-rule.ts';
import { LAST_LOGIN } from './last-login.ts';
import { allowedCas, roleOf } from './rights.ts';

/** Operators with a token, not counting deleted ones. Both sides of a partition may fill it. */
export const MAX_OPERATORS = 200;

export const OPERATOR = kind('operator', {
  fields: {
    made: field.first(object({ name: text, atMs: time })),
    credential: field.last(object({ hash })),
    /** The role, and the CAs that it is limited to: see rights.ts. */
    role: field.last(text),
    rank: field.opaque(text),
    cas: field.opaque(text),
    status: field.status('active', 'disabled'),
    /** The hash of a client certificate that is accepted in place of the token. */
    certificate: field.last(),
    /** Sessions that began up to this time have ended, Unix ms. */
    ended: field.max,
    /** With single sign-on. It is written as a last-writer-wins register. */
    login: field.opaque(LAST_LOGIN),
  },
  journal: OPERATOR_RULE,
  isDeletable: true,
  isUrgent: true,
  columns: (fields) => ({ name: asString(registerObject(fields['made'])['name']) }),
});

/** All operators that are not deleted, sorted by name. */
export function loadOperators(tx: Transaction): readonly Draft[] {
  const limit = MAX_OPERATORS;
  const states = ['active', 'disabled'].map((state) => ({ kind: 'operator', state, limit }));
  tx.need([], states);
  // The rows may be stale, and an operator may have been disabled since they were loaded.
  const current = tx.records(
    states.flatMap((state) => selectAll(tx, state)).map(({ kind, id }) => ({ kind, id })),
  );
  const found = current.flatMap((record) =>
    record && !tx.replica.schema.isTombstone(record) ? [record] : [],
  );
  return found.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

/** A partition can leave more operators than the limit, so there may be more than one page. */
function selectAll(tx: Transaction, selection: Selection): readonly StoredRecord[] {
  const page = tx.select(selection);
  if (page.length < selection.limit) return page;
  return [...page, ...selectAll(tx, { ...selection, afterId: page.at(-1)!.id })];
}

/** Format 6 nodes put this before the hashes of an operator who is limited to some CAs. */
const LIMITED = 'limited-';

/** A token that expires is stored with its hash in `token`, and a placeholder in `hash`. */
const isExpiring = object({ token: hash, days: count, expiresMs: time });

/** The value of `credential` for a new token. It never expires if `days` is 0. */
export function storedToken(token: string, days: number, nowMs: number): { hash: string } {
  const expiring = { hash: 'expiring', token, days, expiresMs: nowMs + days * DAY_MS };
  return days === 0 ? { hash: token } : expiring;
}

/** Undefined if the operator's token never expires. */
export function expiringToken({ fields }: Draft) {
  const value: unknown = registerObject(fields['credential']);
  return isExpiring(value) ? value : undefined;
}

/** The hash of an operator's token or client certificate; empty if there is none. */
export function credentialHash(operator: Draft, field: 'credential' | 'certificate'): string {
  const expiring = field === 'credential' ? expiringToken(operator) : undefined;
  const hash = expiring?.token ?? registerMember(operator, field, 'hash');
  if (typeof hash !== 'string') return '';
  return hash.startsWith(LIMITED) ? hash.slice(LIMITED.length) : hash;
}

export function operatorName(operator: Draft): string {
  return String(registerMember(operator, 'made', 'name') ?? operator.id);
}

/** The identity provider of an operator who uses single sign-on. Such an operator has no token. */
export function ssoIssuer(operator: Draft): string | undefined {
  return asString(registerMember(operator, 'made', 'issuer'));
}

/** An operator as the admin API shows it. */
export function shownOperator(operator: Draft) {
  const fingerprint = fromBase64Url(credentialHash(operator, 'certificate'));
  const issuer = ssoIssuer(operator);
  const lastLogin = OPERATOR.read(operator, 'login');
  return {
    id: operator.id,
    name: operatorName(operator),
    role: roleOf(operator) ?? ('unknown' as const),
    cas: allowedCas(operator) ?? null,
    status: storedStatus(operator, 'status'),
    createdMs: OPERATOR.read(operator, 'made')?.atMs ?? null,
    createdBy: asString(registerMember(operator, 'made', 'by')) ?? null,
    hasCertificate: typeof registerMember(operator, 'certificate', 'hash') === 'string',
    certificateFingerprint: fingerprint?.length ? toHex(fingerprint) : null,
    tokenExpiresMs: expiringToken(operator)?.expiresMs ?? null,
    ...(issuer !== undefined && { ssoIssuer: issuer }),
    ...(lastLogin !== undefined && { lastLogin }),
  };
}

function keyOf(operator: Draft): string {
  return `${operatorName(operator)} ${operator.id}`;
}
