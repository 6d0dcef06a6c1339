// The contents of our root, intermediate and leaf certificates (RFC 5280 §4, and the CA/Browser
// Forum Baseline Requirements where they suit a private CA). Invariant: a leaf's plan is a function
// of the order, the CSR, the issuer and the policy, so every node plans the same certificate. Never
// here: signing and linting (leaves/lint.ts).

import { createHmac, hash } from 'node:crypto';
import type { IssueRequest } from '../../core/features/ca/issuance.ts';
import { type IssueError, issueError } from '../../core/features/ca/issuance.ts';
import { toUtf8 } from '../../core/lib/bytes.ts';
import { isAltName } from '../../core/lib/names/name-types.ts';
import { backdatingMs, formatDuration, formatTime } from '../../core/lib/time.ts';
import type { CertificatePlan } from '../../io/pki/x509/certificate.ts';
import type { Csr, CsrKey } from '../../io/pki/x509/csr.ts';
import {
  authorityKeyIdentifier,
  basicConstraintsCa,
  basicConstraintsLeaf,
  certificatePolicies,
  extKeyUsage,
  type KeyUsage,
  keyUsage,
  subjectAltName,
  subjectKeyIdentifier,
} from '../../io/pki/x509/extensions.ts';
import { type Issuer, keyIdOf } from '../../io/pki/x509/issuer.ts';
import { isEmptyName } from '../../io/pki/x509/name.ts';
import type { PublicKey } from '../../io/pki/x509/public-key.ts';
import { nameConstraints } from './chain/name-constraints.ts';
import {
  type Addresses,
  type LeafNames,
  type LeafPolicy,
  leafCommonName,
  leafKeyUsages,
  leafPurposes,
  leafSubject,
  policyClaims,
  urlExtensions,
} from './leaves/leaf-policy.ts';
import { isTimeStampingOnly } from './leaves/purposes.ts';

/** Of a manual request's CSR, only the key counts. */
export type LeafCsr = CsrKey & Partial<Csr>;

export interface Validity {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** The inputs to the plan of a CA certificate. */
export interface CaPlanParts extends Validity {
  readonly serial: Uint8Array;
  /** DER names. */
  readonly subject: Uint8Array;
  readonly publicKey: PublicKey;
  /** The only domains and networks that the CA may certify; any if absent or empty. */
  readonly permittedNames?: readonly string[] | undefined;
}

const SECOND_MS = 1000;

/** digitalSignature lets the issuing key answer OCSP itself (RFC 6960 §4.2.2.2). */
export const CA_KEY_USAGES: readonly KeyUsage[] = ['digitalSignature', 'keyCertSign', 'crlSign'];

/** The same in every leaf. */
const NO_CA = basicConstraintsLeaf();

/**
 * Plans the leaf for an order. Must-staple and all other extensions in the CSR are ignored on
 * purpose: a certificate that needs a stapling server fails later, where the cause is hard to find.
 */
export function planLeaf(
  request: LeafNames,
  csr: LeafCsr,
  issuer: Issuer,
  policy: LeafPolicy,
  validity: Validity,
  serial: Uint8Array,
): CertificatePlan {
  const commonName = leafCommonName(policy, request, csr.commonName);
  const subject = leafSubject(policy, commonName);
  const { kind, bits } = csr.publicKey;
  const altNames = request.identifiers.filter(isAltName);
  const criticality = isEmptyName(subject) ? 'critical' : 'not critical';
  const purposes = leafPurposes(policy);
  return {
    serial,
    issuer: issuer.certificate.subject,
    subject,
    ...validity,
    spki: csr.publicKey.spki,
    extensions: [
      keyUsage(leafKeyUsages(kind, policy.terms)),
      extKeyUsage(purposes, isTimeStampingOnly(purposes) ? 'critical' : 'not critical'),
      NO_CA,
      subjectKeyIdentifier(keyIdOf(bits)),
      authorityKeyIdentifier(issuer.keyId),
      ...(altNames.length === 0 ? [] : [subjectAltName(altNames, criticality)]),
      ...urlExtensions(policy),
      ...policyClaims(policy),
    ],
  };
}

/**
 * A leaf's validity in whole seconds. Both bounds are inclusive (RFC 5280 §4.1.2.5), so a default
 * notAfter is one second earlier; it is also capped at the issuer's expiry. On rejection, `problem`
 * says whether the client or the server is at fault.
 */
export function leafValidity(
  request: IssueRequest,
  issuer: Issuer,
  validityMs: number,
): { ok: true; value: Validity } | ({ ok: false } & IssueError) {
  const { notBeforeMs: issuerStart, notAfterMs: issuerEnd } = issuer.certificate;
  const notBeforeMs = Math.max(floorToSecond(request.notBeforeMs), issuerStart);
  const limit = notBeforeMs + validityMs;
  const { notAfterMs: requestedMs = limit - SECOND_MS } = request;
  const wanted = floorToSecond(requestedMs);
  if (wanted > limit + leewayMs(validityMs)) {
    const detail = `notAfter exceeds this CA's maximum validity of ${formatDuration(validityMs)}`;
    return { ok: false, problem: 'badCSR', detail };
  }
  if (wanted <= issuerStart) {
    const reason = {
      problem: `the CA certificate is not valid until ${formatTime(issuerStart)}`,
      fix: 'check the clock, or wait',
    };
    return { ok: false, ...issueError('serverInternal', reason) };
  }
  if (wanted <= notBeforeMs) {
    return { ok: false, problem: 'badCSR', detail: 'notAfter must be after notBefore' };
  }
  // The order fixes notAfter, unless an older release created the order.
  const notAfterMs = request.notAfterMs === undefined ? Math.min(wanted, issuerEnd) : wanted;
  if (notAfterMs > issuerEnd) {
    const detail = 'the CA certificate expires before the requested notAfter';
    return { ok: false, problem: 'serverInternal', detail };
  }
  if (notAfterMs <= notBeforeMs) {
    const reason = {
      problem: 'the CA certificate expires before this certificate would become valid',
      fix: 'renew the CA',
    };
    return { ok: false, ...issueError('serverInternal', reason) };
  }
  return { ok: true, value: { notBeforeMs, notAfterMs } };
}

/**
 * A 127-bit serial number from a PRF over the order and CSR, so that two nodes issuing for the same
 * order pick the same serial and outsiders cannot predict it.
 */
export function leafSerial(secret: Uint8Array, order: string, csrDer: Uint8Array): Uint8Array {
  const name = toUtf8(order);
  const prefix = new Uint8Array(4);
  new DataView(prefix.buffer).setUint32(0, name.length);
  const csrHash = hash('sha256', csrDer, 'buffer');
  const tag = createHmac('sha256', secret).update(prefix).update(name).update(csrHash).digest();
  return positiveSerial(tag.subarray(0, 16));
}

/** Turns 16 bytes into a serial number: top bit cleared, and never zero. */
export function positiveSerial(bytes: Uint8Array): Uint8Array {
  const serial = Uint8Array.from(bytes);
  serial[0]! &= 0x7f;
  if (serial.every((byte) => byte === 0)) serial[serial.length - 1] = 1;
  return serial;
}

/** A self-signed root. */
export function planRoot(parts: CaPlanParts): CertificatePlan {
  const { publicKey, permittedNames, ...rest } = parts;
  return {
    ...rest,
    issuer: parts.subject,
    spki: publicKey.spki,
    extensions: [
      keyUsage(CA_KEY_USAGES),
      basicConstraintsCa(),
      subjectKeyIdentifier(keyIdOf(publicKey.bits)),
      ...nameConstraints(permittedNames),
    ],
  };
}

/** An intermediate that issues leaves and no further CAs. */
export function planIntermediate(
  parts: CaPlanParts,
  root: Issuer,
  addresses: Addresses = {},
): CertificatePlan {
  const { publicKey, permittedNames, ...rest } = parts;
  return {
    ...rest,
    issuer: root.certificate.subject,
    notAfterMs: Math.min(parts.notAfterMs, root.certificate.notAfterMs),
    spki: publicKey.spki,
    extensions: [
      keyUsage(CA_KEY_USAGES),
      basicConstraintsCa(0),
      subjectKeyIdentifier(keyIdOf(publicKey.bits)),
      authorityKeyIdentifier(root.keyId),
      certificatePolicies('anyPolicy'),
      ...urlExtensions(addresses),
      // Some clients ignore the constraints in a root.
      ...nameConstraints(permittedNames),
    ],
  };
}

export function floorToSecond(unixMs: number): number {
  return Math.floor(unixMs / SECOND_MS) * SECOND_MS;
}

/** The extra lifetime allowed for a certificate that is backdated in case our clock is ahead. */
export function leewayMs(validityMs: number): number {
  return 2 * backdatingMs(validityMs);
}
