// Authenticates an operator and returns their rights. The shell has verified the credential's form,
// and this checks it against the current records.
// Invariant: a disabled or deleted operator is rejected as soon as this node knows of it. All
// wrong credentials get the same answer, which does not reveal which operators exist.

import { heldRefusal, notReady } from '../../admin/errors.ts';
import { registerMember, storedStatus } from '../../crdt/fields.ts';
import type { Draft, RecordKey } from '../../crdt/record.ts';
import { count } from '../../crdt/shape.ts';
import { unreachablePeers } from '../../runtime/absence.ts';
import { afterHeld, type Records } from '../../runtime/held-entries.ts';
import { done, type Refusal, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import type { OperatorCommand, OperatorProof } from './contract.ts';
import { heldAccess } from './held.ts';
import { stillGivesRole } from './last-login.ts';
import { isLockedBy, lockKey, lockOf } from './lock.ts';
import {
  credentialHash,
  expiringToken,
  loadOperators,
  operatorName,
  shownOperator,
  ssoIssuer,
} from './operator.ts';
import { allowedCas, roleOf } from './rights.ts';

/** The length of the hash prefix that ties a session to the token that opened it. */
export const MARK_LENGTH = 16;
/** No hash has a colon. */
const SSO_MARK = 'sso:';

const EXPIRED = refusal('token_expired', 'the operator token has expired', {
  fix: "have an administrator replace it, or run on a node's host",
  command: 'akamu operator token NAME',
});
const LOCKED = refusal(
  'invalid_credentials',
  "this operator is locked, because the node's database has lost a change to their token or role",
  {
    fix: "have an administrator replace the token, or run on a node's host",
    command: 'akamu operator token NAME',
  },
);
const ROLE_WITHDRAWN = refusal(
  'session_expired',
  'the session has ended, because the settings for single sign-on no longer give its role',
  'log in again',
);
const SESSION_HELD = refusal('session_expired', heldRefusal('this session').error, {
  fix: "log in again; for details, run on this node's host",
  command: 'akamu journal held',
});
const UNKNOWN_ROLE = refusal(
  'permission_denied',
  "this node does not recognize the operator's role",
  'upgrade this node, or use another one',
);

export function identify(
  tx: Transaction,
  { proof, mapping, isHereOnly }: Extract<OperatorCommand, { kind: 'identify' }>,
) {
  // The operator may have been deleted. Commands on the node's host need no operator.
  if (tx.node.gossip?.mayBeStale(tx)) return notReady(tx.unready!);
  const operator = operatorOf(tx, proof);
  const isSso = proof.kind === 'session' && isSsoSession(proof);
  if (operator === undefined || !isProven(tx, operator, proof)) {
    // Sync first, so that a token or a login that is new on another node works here too.
    const mayBeNew = proof.kind === 'token' || isSso;
    if (mayBeNew && !isGone(operator) && !isHereOnly) tx.trySync('a refusal');
    return invalidCredentials(tx);
  }
  // The reason is for the audit log, and must not reach the caller.
  const because = (refused: Refusal, reason: string): Refusal =>
    proof.kind === 'token' ? { ...refused, details: { reason } } : refused;
  const name = operatorName(operator);
  if (isGone(operator)) return because(invalidCredentials(tx), `operator ${name} is disabled`);
  if (isLockedBy(lockOf(tx, operator.id), operator)) {
    return ssoIssuer(operator) === undefined
      ? because(LOCKED, `operator ${name} is locked`)
      : invalidCredentials(tx);
  }
  if (isSso && !stillGivesRole(mapping, shownOperator(operator))) {
    // The session may come from a later login on another node.
    tx.trySync('a refusal');
    return ROLE_WITHDRAWN;
  }
  const { expiresMs = Infinity } = expiringToken(operator) ?? {};
  if (proof.kind !== 'certificate' && tx.now.wallMs >= expiresMs)
    return because(EXPIRED, `the token of ${name} has expired`);
  return refusalIfHeld(tx, operator, proof) ?? admit(tx, operator);
}

/** Only for a proof that is otherwise good, so that strangers learn nothing. */
function refusalIfHeld(
  tx: Transaction,
  operator: Draft,
  proof: OperatorProof,
): Refusal | undefined {
  const { isRefused, endedMs } = heldAccess(tx, operator);
  if (isRefused) return heldRefusal("this operator's access");
  if (proof.kind === 'session' && proof.sinceMs <= endedMs) return SESSION_HELD;
  if (proof.kind !== 'certificate') return undefined;
  const records = afterHeld(tx, revocationKeys(proof.serial));
  return records && isRevoked(records, proof) ? heldRefusal('this client certificate') : undefined;
}

/** The caller is a stranger, so this names no node. */
function invalidCredentials(tx: Transaction): Refusal {
  const hint = '; a node is unreachable, so a token that was just created there does not work yet';
  const fix = `log in again with a valid token${unreachablePeers(tx).length > 0 ? hint : ''}`;
  return refusal('invalid_credentials', 'invalid or revoked credentials', fix);
}

/** The rights of an authenticated operator, and what a new session needs. */
export function admit(tx: Transaction, operator: Draft) {
  const role = roleOf(operator);
  if (role === undefined) return UNKNOWN_ROLE;
  const mark = sessionMark(operator);
  // A new session must start after those that were ended, even if this clock is behind.
  const endedMs = Math.max(lastLogoutMs(tx, operator), heldAccess(tx, operator).endedMs);
  const sinceMs = Math.max(tx.now.wallMs, endedMs + 1);
  const name = operatorName(operator);
  return done({ id: operator.id, name, role, cas: allowedCas(operator) ?? null, mark, sinceMs });
}

export function isSsoSession({ mark }: { readonly mark: string }): boolean {
  return mark.startsWith(SSO_MARK);
}

/**
 * A session ends when this changes. With single sign-on it is the role, so that no merge can give a
 * session more rights than its own login did.
 */
function sessionMark(operator: Draft): string {
  if (ssoIssuer(operator) !== undefined) return `${SSO_MARK}${roleOf(operator)}`;
  return credentialHash(operator, 'credential').slice(0, MARK_LENGTH);
}

/** Sessions that began up to this time have ended; -1 if none has. */
function lastLogoutMs(tx: Transaction, operator: Draft): number {
  const times = [operator, lockOf(tx, operator.id)].map(({ fields }) => fields['ended']);
  return Math.max(-1, ...times.filter(count));
}

/** Disabled or deleted. Both are final, so there is no need to ask peers. */
function isGone(operator: Draft | undefined): boolean {
  return operator !== undefined && storedStatus(operator, 'status') !== 'active';
}

function operatorOf(tx: Transaction, proof: OperatorProof): Draft | undefined {
  if (proof.kind !== 'certificate') {
    tx.need([{ kind: 'operator', id: proof.operator }, lockKey(proof.operator)]);
    return tx.get('operator', proof.operator);
  }
  const { certificate } = proof;
  return loadOperators(tx).find((each) => {
    return certificate !== '' && credentialHash(each, 'certificate') === certificate;
  });
}

function isProven(tx: Transaction, operator: Draft, proof: OperatorProof): boolean {
  switch (proof.kind) {
    // Tokens are 256 random bits, so the timing of this hash comparison reveals nothing useful.
    case 'token':
      return proof.credential !== '' && credentialHash(operator, 'credential') === proof.credential;
    case 'session': {
      const isOver = proof.sinceMs <= lastLogoutMs(tx, operator);
      return !isOver && proof.mark !== '' && sessionMark(operator) === proof.mark;
    }
    case 'certificate':
      return !isRevoked(tx, proof);
  }
}

function revocationKeys(serial: string): readonly RecordKey[] {
  return ['certificate', 'revoked-serial'].map((kind) => ({ kind, id: serial }));
}

/** A revocation by a CA that is no longer configured matches by serial number alone. */
function isRevoked(
  tx: Records,
  { serial, otherIssuers = [] }: Extract<OperatorProof, { kind: 'certificate' }>,
): boolean {
  if (!/^(?:[0-9a-f]{2}){1,20}$/.test(serial)) return false;
  const keys = revocationKeys(serial);
  tx.need(keys);
  const [stored, imported] = keys.map(({ kind, id }) => tx.get(kind, id));
  const entries = (imported?.fields['entries'] ?? []) as readonly string[];
  const issuers = entries.map((entry) => entry.split(' ')[0]!);
  if (stored !== undefined && storedStatus(stored, 'status') === 'revoked') {
    issuers.push(String(registerMember(stored, 'made', 'ca')));
  }
  return issuers.some((id) => !otherIssuers.includes(id));
}
