// Reads the credential and the CSR of an EST request.
// Invariant: a password leaves this file only as a MAC key, and no error repeats it or the user name,
// which a device may have been given in its place.

import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import {
  type Credential,
  type EnrollCommand,
  passwordCredential,
} from '../../../core/features/enrollment/contract.ts';
import { toBase64Url, toUtf8 } from '../../../core/lib/bytes.ts';
import type { Reading } from '../../../core/lib/json.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { NAME_TYPES } from '../../../core/lib/names/name-types.ts';
import { hmac } from '../../../io/pki/crypto/primitives.ts';
import { findCsr, type ManualCsr, readManualCsr } from '../../../io/pki/x509/manual-csr.ts';
import { chooseNames } from '../../ca/leaves/manual-names.ts';
import { CHALLENGE, type EstResponse, errorResponse } from './response.ts';

/** A request in progress. */
export interface EstRequest {
  readonly message: IncomingMessage;
  /** Undefined if the path is not that of an operation. */
  readonly operation?: string | undefined;
  readonly label: string | undefined;
  /** Those of the CSR that a certificate is sure to have, once it has been read. */
  names: readonly Identifier[];
}

type Names = Pick<EnrollCommand, 'identifiers' | 'commonName' | 'commonNames'>;

/** Undefined if the request uses another scheme (RFC 6750 §2.1). */
export function bearerToken({ headers }: IncomingMessage): string | undefined {
  const { authorization = '' } = headers;
  return /^bearer(?: |$)/i.test(authorization) ? authorization.slice(7).trim() : undefined;
}

export function readPassword({ headers }: IncomingMessage): Credential | EstResponse {
  if (headers.authorization === undefined) return CHALLENGE;
  const [, base64 = ''] = /^basic +(\S+)$/i.exec(headers.authorization) ?? [];
  const text = Buffer.from(base64, 'base64').toString();
  // A key ID can have a colon, and a secret cannot.
  const [, kid, password = ''] = /^([!-~]{1,255}):([^:]*)$/.exec(text) ?? [];
  if (kid !== undefined) return passwordCredential({ hmac }, kid, password);
  const reason =
    'send an EAB key\'s ID and HMAC key with HTTP Basic authentication, or a token after "Bearer"';
  return errorResponse(401, reason, 'unauthorized');
}

/** Never 401: a challenge would make the device send a password, which a renewal does not take. */
export function readClientCertificate(message: IncomingMessage): Credential | EstResponse {
  const der = (message.socket as TLSSocket).getPeerX509Certificate()?.raw.toString('base64');
  if (der !== undefined) return { type: 'certificate', der };
  const fix =
    bearerToken(message) === undefined
      ? 'any load balancer must pass TLS through'
      : 'send a token to simpleenroll instead';
  const reason = `a renewal needs the current certificate as the TLS client certificate; ${fix}`;
  return errorResponse(403, reason, 'unauthorized');
}

/** Only the key and the names count. */
export function readCsr(
  body: string,
  credential: Credential['type'],
): Reading<Omit<EnrollCommand, 'credential'>> {
  const der = findCsr(toUtf8(body));
  if (!der.ok) return der;
  const csr = readManualCsr(der.value);
  if (!csr.ok) return csr;
  const names: Reading<Names> =
    credential === 'token' ? altNamesIn(csr.value) : { ok: true, value: deviceNamesIn(csr.value) };
  if (!names.ok) return names;
  const { spkiHash, thumbprint, keyType } = csr.value;
  const key = { spkiHash, thumbprint, keyType };
  return { ok: true, value: { csr: toBase64Url(der.value), key, ...names.value } };
}

/** Cisco's routers may have their hostname only in `unstructuredName`. */
function deviceNamesIn(csr: ManualCsr): Names {
  const hasHost = [...csr.commonNames, ...csr.altNames].some(({ name }) => name.type !== 'email');
  const names = chooseNames(csr, hasHost ? [] : csr.unstructuredNames.slice(0, 1), false);
  return { ...names, commonNames: csr.commonNames.map(({ name }) => name.value) };
}

/** A workload would not notice if a SAN were left out, so each must be a name. */
function altNamesIn({ altNames, identities, otherAltNames }: ManualCsr): Reading<Names> {
  const identifiers = altNames.map(({ name }) => name);
  const unusable = [...otherAltNames];
  for (const { type, text, label } of identities.filter(({ type }) => type !== 'cn')) {
    const name = NAME_TYPES[type].read(text);
    if (name.ok) identifiers.push(name.value);
    else unusable.push(label);
  }
  if (unusable.length === 0) return { ok: true, value: { identifiers } };
  return { ok: false, reason: `the CSR asks for ${unusable[0]}; send a CSR without SANs` };
}
