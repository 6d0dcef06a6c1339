// The protocol by which a joining machine fetches the cluster's shared settings. The machine has
// the cluster secret but no node keys yet, so the request does not make it a member.
// The request is a random challenge and its HMAC. The response may contain EAB keys and travel over
// plain HTTP, so it is encrypted and bound to that request. Only holders of the secret can create a
// request or read a response, so replaying a request gains nothing.

import { createHmac, randomBytes } from 'node:crypto';
import { refuse } from '../../../core/channel/refusal.ts';
import { equalBytes, fromUtf8, toHex, toUtf8 } from '../../../core/lib/bytes.ts';
import type { Json } from '../../../core/lib/json.ts';
import { seal, unseal } from '../../pki/crypto/sealing.ts';
import { clusterKey } from '../identity/cluster-key.ts';

const CHALLENGE_BYTES = 32;

/** Builds the request body. */
export function makeJoinRequest(clusterSecret: Uint8Array): Uint8Array {
  const challenge = randomBytes(CHALLENGE_BYTES);
  return new Uint8Array(Buffer.concat([challenge, proofOf(clusterSecret, challenge)]));
}

/** `secrets`: newest first. Fails with `secret` for an earlier one, or `identity` for any other. */
export function requireJoinRequest(secrets: readonly Uint8Array[], joinRequest: Uint8Array): void {
  const challenge = joinRequest.subarray(0, CHALLENGE_BYTES);
  const proof = joinRequest.subarray(CHALLENGE_BYTES);
  const age = secrets.findIndex((secret) => equalBytes(proof, proofOf(secret, challenge)));
  if (age > 0) refuse('secret');
  if (age < 0) refuse('identity', 'it uses a newer or unrelated cluster secret');
}

export function answerJoinRequest(
  clusterSecret: Uint8Array,
  joinRequest: Uint8Array,
  settings: Json,
): Uint8Array {
  const text = toUtf8(JSON.stringify(settings));
  return seal(clusterKey(clusterSecret, 'settings'), contextOf(joinRequest), text);
}

/** Decrypts the response. Fails with `unbound` if it is for another request or cluster. */
export function concludeJoinRequest(
  clusterSecret: Uint8Array,
  joinRequest: Uint8Array,
  answer: Uint8Array,
): unknown {
  const text = unseal(clusterKey(clusterSecret, 'settings'), contextOf(joinRequest), answer);
  return text === undefined ? refuse('unbound') : JSON.parse(fromUtf8(text) ?? 'null');
}

function proofOf(clusterSecret: Uint8Array, challenge: Uint8Array): Uint8Array {
  const key = clusterKey(clusterSecret, 'enquiry');
  return new Uint8Array(createHmac('sha256', key).update(challenge).digest());
}

function contextOf(joinRequest: Uint8Array): string {
  return `settings for ${toHex(joinRequest)}`;
}
