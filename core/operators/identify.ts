// Whether somebody is the operator he says he is, and what he may do. The shell has looked at what
// he showed; here is what the records say of it now.
// Invariant: a disabled or deleted operator is nobody, from the moment this node has heard of it;
// every refusal is the same, so that nobody learns which operators there are.

import type { Transaction } from '../contract/akamu.ts';
import type { OperatorCommand, OperatorProof } from '../contract/operator-command.ts';
import type { Draft } from '../crdt/record.ts';
import { hashOf, operatorName, operatorsOf } from '../object/operator.ts';
import { casOf, roleOf } from '../object/operator-rights.ts';
import { storedStatus } from '../object/records.ts';
import { done, refusal } from '../runtime/result.ts';

/** Characters of a credential's hash by which a session knows with which token it began. */
export const MARK_LENGTH = 16;

const NOBODY = refusal(
  'invalid_credentials',
  'invalid or revoked credentials',
  'log in again with a valid token',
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
  const hash = operator === undefined ? '' : hashOf(operator, 'credential');
  if (operator === undefined || !isProven(tx, operator, hash, proof)) {
    // A token that was made on another node a moment ago is good here as well.
    if (proof.kind === 'token' && !isGone(operator) && !isHereOnly) tx.syncBarrier('a refusal');
    return NOBODY;
  }
  if (isGone(operator)) return NOBODY;
  const role = roleOf(operator);
  if (role === undefined) return UNKNOWN_ROLE;
  const mark = hash.slice(0, MARK_LENGTH);
  // A session that begins now comes after those that were ended, also where this clock is behind.
  const { ended } = operator.fields;
  const sinceMs = Math.max(tx.now.wallMs, typeof ended === 'number' ? ended + 1 : 0);
  const name = operatorName(operator);
  return done({ id: operator.id, name, role, cas: casOf(operator) ?? null, mark, sinceMs });
}

/** Disabled or deleted: nothing that others know changes that. */
function isGone(operator: Draft | undefined): boolean {
  return operator !== undefined && storedStatus(operator, 'status') !== 'active';
}

function operatorOf(tx: Transaction, proof: OperatorProof): Draft | undefined {
  if (proof.kind !== 'certificate') return tx.get('operator', proof.operator);
  const { certificate } = proof;
  return operatorsOf(tx).find((each) => {
    return certificate !== '' && hashOf(each, 'certificate') === certificate;
  });
}

function isProven(tx: Transaction, operator: Draft, hash: string, proof: OperatorProof): boolean {
  switch (proof.kind) {
    // Of 256 random bits: how long a comparison of their hashes takes tells nothing of use.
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

/** One of another CA can have the number of one of ours; then its owner needs another. */
function isRevoked(tx: Transaction, { serial }: { readonly serial: string }): boolean {
  const known = /^(?:[0-9a-f]{2}){1,20}$/.test(serial) ? tx.get('certificate', serial) : undefined;
  return known !== undefined && storedStatus(known, 'status') === 'revoked';
}
