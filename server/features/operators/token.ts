// Operator tokens, with which operators, their scripts and their browsers authenticate. Invariant:
// a token has 256 random bits, so its hash needs no salt or stretching, and only that hash is ever
// stored.

import { hash, randomBytes } from 'node:crypto';
import { toId } from '../../../core/lib/id.ts';

/** The lifetime of a token. With 0, it never expires. */
export const TOKEN_DAYS = { min: 0, max: 3_650 } as const;

/** `akamu_` (for secret scanners), then a 22-character operator ID and a 43-character secret. */
const TOKEN = /^akamu_([A-Za-z0-9_-]{22})([A-Za-z0-9_-]{43})$/;

export interface NewToken {
  /** To be shown once. */
  readonly text: string;
  readonly operator: string;
  /** The hash of the secret, as stored in the operator's record. */
  readonly credential: string;
}

/** Generates a token for an existing operator or, by default, for a new operator ID. */
export function newToken(operator: string = toId(randomBytes(16))): NewToken {
  const secret = randomBytes(32).toString('base64url');
  return { text: `akamu_${operator}${secret}`, operator, credential: credentialOf(secret) };
}

/** Parses a token into a proof for the core; undefined if it is malformed. */
export function readToken(text: string) {
  const [, operator, secret] = TOKEN.exec(text.trim()) ?? [];
  if (operator === undefined || secret === undefined) return undefined;
  return { kind: 'token', operator, credential: credentialOf(secret) } as const;
}

function credentialOf(secret: string): string {
  return hash('sha256', secret, 'base64url');
}
