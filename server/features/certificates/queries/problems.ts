// Describes ACME problem types in plain words, for operators who have not read RFC 8555. Invariant:
// every problem type has a description.

import type { ProblemType } from '../../../../core/features/acme/web/problem.ts';
import { isJsonObject, type Json } from '../../../../core/lib/json.ts';
import type { Infer } from '../../../api/schema.ts';
import type { FAILURE } from '../api/schemas/orders.ts';

const WORDS: { readonly [type in ProblemType]: string } = {
  accountDoesNotExist: 'unknown account',
  alreadyReplaced: 'certificate already renewed',
  alreadyRevoked: 'certificate already revoked',
  autoRenewalCanceled: 'auto-renewal canceled',
  autoRenewalCancellationInvalid: 'no auto-renewal to cancel',
  autoRenewalExpired: 'auto-renewal expired',
  autoRenewalRevocationNotSupported: 'STAR certificates cannot be revoked',
  badAttestationStatement: 'device attestation rejected',
  badCSR: 'invalid CSR',
  badNonce: 'invalid nonce',
  badPublicKey: 'public key not allowed',
  badRevocationReason: 'invalid revocation reason',
  badSignatureAlgorithm: 'signature algorithm not allowed',
  caa: 'forbidden by a CAA record',
  compound: 'multiple errors',
  connection: 'connection failed',
  dns: 'DNS lookup failed',
  externalAccountRequired: 'EAB key required',
  incorrectResponse: 'wrong challenge response',
  invalidContact: 'invalid contact',
  invalidProfile: 'invalid profile',
  malformed: 'malformed request',
  orderNotReady: 'order not ready',
  persistExpired: 'dns-persist-01 record expired',
  rateLimited: 'rate limit exceeded',
  rejectedIdentifier: 'outside the name policy or validation_networks',
  serverInternal: 'internal CA error',
  tls: 'TLS handshake failed',
  unauthorized: 'validation failed',
  unsupportedContact: 'unsupported contact type',
  unsupportedIdentifier: 'unsupported identifier type',
  userActionRequired: 'user action required',
};

const URN = 'urn:ietf:params:acme:error:';

export type OrderFailure = Infer<typeof FAILURE>;

export function describeProblem(type: string): string {
  return Object.hasOwn(WORDS, type) ? WORDS[type as ProblemType] : 'other error';
}

/** Parses the `error` field of an order or an authorization. */
export function parseFailure(error: Json | undefined): OrderFailure | null {
  if (!isJsonObject(error)) return null;
  const { type, detail } = error as { readonly [member: string]: Json };
  const name = String(type).replace(URN, '');
  return {
    type: name,
    words: describeProblem(name),
    detail: typeof detail === 'string' ? detail : '',
  };
}
