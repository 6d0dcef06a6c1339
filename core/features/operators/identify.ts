// Authenticates an operator and returns their rights. The shell has verified the credential's form,
// and this checks it against the current records.
// Invariant: a disabled or deleted operator is rejected as soon as this node knows of it. All
// wrong credentials get the same answer, which does not reveal which operators exist.

import { storedStatus } from '../../crdt/fields.ts';
import type { Draft } from '../../crdt/record.ts';
import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import type { OperatorCommand, OperatorProof } from './contract.ts';
import { credentialHash, expiringToken, loadOperators, operatorName } from './operator.ts';
import { allowedCas, roleOf } from './rights.ts';

/** The length of the hash prefix that ties a session to the token that opened it. */
export const MARK_LENGTH = 16;

const INVALID_CREDENTIALS = refusal(
  'invalid_credentials',
  'invalid or revoked credentials',
  'log in again with a valid token',
);
const EXPIRED = refusal(
  'token_expired',
  'the operator token has expired',
  "have an administrator replace it, or run on a node's host: akamu operator token NAME",
);
const UNKNOWN_ROLE = refusal(
  'permission_denied',
  "this node does not recognize the operator's role",
  'upgrade this node, or use another one',
);

export function identify(
  tx: Transaction,
  { proof, isHereOnly }: Extract<OperatorCommand, { kind: 'identify' }>,
) {
  const operator = operatorOf(tx, proof);
  const hash = operator === undefined ? '' : credentialHash(operator, 'credential');
  if (operator === undefined || !isProven(tx, operator, hash, proof)) {
    // Sync first, so that a token that was just created on another node works here too.
    if (proof.kind === 'token' && !isGone(operator) && !isHereOnly) tx.syncBarrier('a refusal');
    return INVALID_CREDENTIALS;
  }
  if (isGone(operator)) return INVALID_CREDENTIALS;
  const { expiresMs = Infinity } = expiringToken(operator) ?? {};
  if (proof.kind !== 'certificate' && tx.now.wallMs >= expiresMs) return EXPIRED;
  const role = roleOf(operator);
  if (role === undefined) return UNKNOWN_ROLE;
  const mark = hash.slice(0, MARK_LENGTH);
  // A new session must start after those that were ended, even if this clock is behind.
  const { ended } = operator.fields;
  const sinceMs = Math.max(tx.now.wallMs, typeof ended === 'number' ? ended + 1 : 0);
  const name = operatorName(operator);
  return done({ id: operator.id, name, role, cas: allowedCas(operator) ?? null, mark, sinceMs });
}

/** Disabled or deleted. Both are final, so there is no need to ask peers. */
function isGone(operator: Draft | undefined): boolean {
  return operator !== undefined && storedStatus(operator, 'status') !== 'active';
}

function operatorOf(tx: Transaction, proof: OperatorProof): Draft | undefined {
  if (proof.kind !== 'certificate') return tx.get('operator', proof.operator);
  const { certificate } = proof;
  return loadOperators(tx).find((each) => {
    return certificate !== '' && credentialHash(each, 'certificate') === certificate;
  });
}

function isProven(tx: Transaction, operator: Draft, hash: string, proof: OperatorProof): boolean {
  switch (proof.kind) {
    // Tokens are 256 random bits, so the timing of this hash comparison reveals nothing useful.
    case 'token':
      return hash !== '' && hash === proof.credential;
    case 'session': {
      const { ended } = operator.fields;
      const isOver = typeof ended === 'number' && proof.sinceMs <= ended;
      return !isOver && proof.mark !== '' && hash.slice(0, MARK_LENGTH) === proof.mark;
    }
    case 'certificate':
      return !isRevoked(tx, proof);
  }
}

/** A foreign certificate with the serial of a revoked one is rejected too, and must be replaced. */
function isRevoked(tx: Transaction, { serial }: { readonly serial: string }): boolean {
  const known = /^(?:[0-9a-f]{2}){1,20}$/.test(serial) ? tx.get('certificate', serial) : undefined;
  return known !== undefined && storedStatus(known, 'status') === 'revoked';
}
