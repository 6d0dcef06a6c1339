// The token of an operator: what he, his scripts and his browser show to be him.
// Invariant: a token is 256 random bits, so a hash of it can be stored without salt or stretching,
// and no place keeps more than that hash.

import { hash, randomBytes } from 'node:crypto';
import type { OperatorProof } from '../../core/contract/operator-command.ts';

/** `akamu_`, 22 characters of the operator's id, 43 of the secret. Tools that look for leaks know it. */
const TOKEN = /^akamu_([A-Za-z0-9_-]{22})([A-Za-z0-9_-]{43})$/;

export interface NewToken {
  /** To be shown once. */
  readonly text: string;
  readonly operator: string;
  /** What its record holds. */
  readonly credential: string;
}

/** A token for an operator, or for one that is yet to be made. */
export function newToken(operator: string = randomBytes(16).toString('base64url')): NewToken {
  const secret = randomBytes(32).toString('base64url');
  return { text: `akamu_${operator}${secret}`, operator, credential: credentialOf(secret) };
}

/** What a token proves; undefined when it is none. */
export function readToken(
  text: string,
): Extract<OperatorProof, { readonly kind: 'token' }> | undefined {
  const [, operator, secret] = TOKEN.exec(text) ?? [];
  if (operator === undefined || secret === undefined) return undefined;
  return { kind: 'token', operator, credential: credentialOf(secret) };
}

function credentialOf(secret: string): string {
  return hash('sha256', secret, 'base64url');
}
