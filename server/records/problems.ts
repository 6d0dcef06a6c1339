// Why orders and validations fail, in words for operators who have not read RFC 8555.
// Invariant: every type of problem has its words.

import type { Json } from '../../core/lib/json.ts';
import type { ProblemType } from '../../core/web/problem.ts';

const WORDS: { readonly [type in ProblemType]: string } = {
  accountDoesNotExist: 'the account is unknown',
  alreadyReplaced: 'the certificate was renewed before',
  alreadyRevoked: 'the certificate was revoked before',
  autoRenewalCanceled: 'the order that is renewed was canceled',
  autoRenewalCancellationInvalid: 'there was nothing to cancel',
  autoRenewalExpired: 'the order that is renewed has ended',
  autoRenewalRevocationNotSupported: 'the order has to be canceled instead',
  badAttestationStatement: 'the attestation of the device does not count',
  badCSR: 'the certificate request was not in order',
  badNonce: 'the nonce was not good',
  badPublicKey: 'the key is not allowed',
  badRevocationReason: 'the reason to revoke is none',
  badSignatureAlgorithm: 'the signature algorithm is not allowed',
  caa: 'a CAA record forbids it',
  compound: 'several things at once',
  connection: 'the host could not be reached',
  dns: 'the name could not be looked up',
  externalAccountRequired: 'the account needs an external key',
  incorrectResponse: 'the host gave another answer than the client had promised',
  invalidContact: 'the contact is not in order',
  invalidProfile: 'there is no such profile',
  malformed: 'the request was not in order',
  orderNotReady: 'the order was not ready',
  persistExpired: 'the TXT record that names the account has ended',
  rateLimited: 'too many requests',
  rejectedIdentifier: 'the name is not allowed',
  serverInternal: 'this CA had an error',
  tls: 'the host did not speak TLS as it should',
  unauthorized: 'the host gave no proof',
  unsupportedContact: 'the kind of contact is not supported',
  unsupportedIdentifier: 'the kind of name is not supported',
  userActionRequired: 'somebody has to agree to something',
};

const URN = 'urn:ietf:params:acme:error:';

export interface Failure {
  /** As RFC 8555 §6.7 calls it. */
  readonly type: string;
  readonly words: string;
  readonly detail: string;
}

export function wordsOf(type: string): string {
  return Object.hasOwn(WORDS, type) ? WORDS[type as ProblemType] : 'for another reason';
}

/** What stands in the `error` of an order or an authorization. */
export function failureIn(error: Json | undefined): Failure | null {
  if (typeof error !== 'object' || error === null || Array.isArray(error)) return null;
  const { type, detail } = error as { readonly [member: string]: Json };
  const name = String(type).replace(URN, '');
  return { type: name, words: wordsOf(name), detail: typeof detail === 'string' ? detail : '' };
}
