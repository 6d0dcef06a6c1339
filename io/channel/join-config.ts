// What a machine asks that is to become a node: the settings that all nodes have in common. It has
// the CA's key and no keys of its own yet, so nobody hears of it as a node by this.
// The question is random bytes and their HMAC; the answer is sealed for that question alone, since
// it may hold keys of accounts and travels over plain HTTP. An old question that is sent again gets
// an answer that its sender cannot read.
// Invariant: only holders of the CA's key are answered, and only they can read it.

import { createHmac, randomBytes } from 'node:crypto';
import { equalBytes, fromUtf8, toHex, toUtf8 } from '../../core/lib/bytes.ts';
import type { Json } from '../../core/lib/json.ts';
import { seal, unseal } from '../crypto/sealing.ts';
import { clusterKey } from '../identity/cluster-key.ts';
import { refuse } from './refusal.ts';

const CHALLENGE_BYTES = 32;

/** The body of a question. */
export function makeEnquiry(clusterSecret: Uint8Array): Uint8Array {
  const challenge = randomBytes(CHALLENGE_BYTES);
  return new Uint8Array(Buffer.concat([challenge, proofOf(clusterSecret, challenge)]));
}

/** Refuses with `identity` what was made without the CA's key. */
export function requireEnquiry(clusterSecret: Uint8Array, enquiry: Uint8Array): void {
  const proof = proofOf(clusterSecret, enquiry.subarray(0, CHALLENGE_BYTES));
  const isProven = equalBytes(enquiry.subarray(CHALLENGE_BYTES), proof);
  if (!isProven) refuse('identity', "it was not created with this cluster's CA key");
}

export function answerEnquiry(
  clusterSecret: Uint8Array,
  enquiry: Uint8Array,
  told: Json,
): Uint8Array {
  const text = toUtf8(JSON.stringify(told));
  return seal(clusterKey(clusterSecret, 'settings'), contextOf(enquiry), text);
}

/** What was told; refuses with `unbound` an answer to something else, or of somebody else. */
export function concludeEnquiry(
  clusterSecret: Uint8Array,
  enquiry: Uint8Array,
  answer: Uint8Array,
): unknown {
  const text = unseal(clusterKey(clusterSecret, 'settings'), contextOf(enquiry), answer);
  return text === undefined ? refuse('unbound') : JSON.parse(fromUtf8(text) ?? 'null');
}

function proofOf(clusterSecret: Uint8Array, challenge: Uint8Array): Uint8Array {
  const key = clusterKey(clusterSecret, 'enquiry');
  return new Uint8Array(createHmac('sha256', key).update(challenge).digest());
}

function contextOf(enquiry: Uint8Array): string {
  return `settings for ${toHex(enquiry)}`;
}
