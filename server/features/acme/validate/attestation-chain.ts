// Validates the path from a device's attestation certificate to a root that the operator trusts
// (the parts of RFC 5280 §6.1 that attestations need).
// Invariant: every certificate returned here chains to a trusted root, directly or through the
// supplied CAs in any order. Never here: the device's attributes, or revocation, for which vendors
// publish their own lists.

import { X509Certificate } from 'node:crypto';
import { equalBytes, fromBase64 } from '../../../../core/lib/bytes.ts';
import { readCertificateParts } from '../../../../io/pki/certificate-parts.ts';
import { TAG } from '../../../../io/pki/der.ts';
import { readSequence, readSmallInteger } from '../../../../io/pki/der-reader.ts';
import { isSignedWithKeyOf } from '../../../../io/pki/x509/signed-by.ts';
import type { CborValue } from './cbor-reader.ts';

/** Why an attestation was rejected, as a sentence for the device's administrator. */
export class AttestationRefusal extends Error {
  override readonly name = 'AttestationRefusal';
}

export function refuse(reason: string): never {
  throw new AttestationRefusal(reason);
}

export interface AttestingCertificate {
  readonly x509: X509Certificate;
  /** Contents of its extensions by dotted object identifier. */
  readonly extensions: ReadonlyMap<string, Uint8Array>;
}

const MAX_CERTIFICATES = 8;
const BASIC_CONSTRAINTS = '2.5.29.19';

/** A cache of parsed roots, since there can be hundreds of TPM vendors. */
const ANCHORS = new WeakMap<readonly string[], readonly X509Certificate[]>();

/**
 * The first certificate of `x5c`, after checking that it is currently valid. Throws
 * AttestationRefusal and DerError.
 */
export function readChain(
  x5c: CborValue | undefined,
  roots: readonly string[],
  nowMs: number,
): AttestingCertificate {
  const ders = Array.isArray(x5c) ? (x5c as readonly CborValue[]) : [];
  if (ders.length === 0) refuse('the attestation has no certificates (x5c)');
  if (ders.length > MAX_CERTIFICATES) {
    refuse(`the attestation has more than ${MAX_CERTIFICATES} certificates (x5c)`);
  }
  const [leaf, ...others] = ders.map(parse);
  requireInTime(leaf!, nowMs);
  const issuers = others.filter((certificate) => isInTime(certificate, nowMs));
  const anchors = ANCHORS.getOrInsertComputed(roots, () =>
    roots.map((root) => new X509Certificate(fromBase64(root)!)),
  ).filter((certificate) => isInTime(certificate, nowMs));
  if (!isTrusted(leaf!, issuedUnder(anchors, issuers), anchors)) {
    const issuer = leaf!.issuer?.replaceAll('\n', ', ') || 'an unnamed CA';
    refuse(`the device certificate, issued by "${issuer}", does not chain to a trusted root`);
  }
  return { x509: leaf!, extensions: extensionsOf(leaf!) };
}

/**
 * The certificates that descend from an anchor. Searching downwards never verifies with a key that
 * the client chose, such as an RSA key whose huge exponent makes every verification slow.
 */
function issuedUnder(
  anchors: readonly X509Certificate[],
  candidates: readonly X509Certificate[],
): readonly X509Certificate[] {
  const found: X509Certificate[] = [];
  for (let issuers = anchors; issuers.length > 0; found.push(...issuers)) {
    const isIssued = (each: X509Certificate): boolean => {
      return !found.includes(each) && issuers.some((issuer) => hasIssued(issuer, each, 0));
    };
    issuers = candidates.filter(isIssued);
  }
  return found;
}

/** Walks up level by level. Each certificate is visited once, so the work is bounded. */
function isTrusted(
  leaf: X509Certificate,
  others: readonly X509Certificate[],
  anchors: readonly X509Certificate[],
): boolean {
  let level: readonly X509Certificate[] = [leaf];
  let rest = others;
  for (let below = 0; level.length > 0; below++) {
    const isBelow = (issuer: X509Certificate): boolean => {
      return level.some((certificate) => hasIssued(issuer, certificate, below));
    };
    if (anchors.some(isBelow)) return true;
    level = rest.filter(isBelow);
    rest = rest.filter((certificate) => !level.includes(certificate));
  }
  return false;
}

/** `below`: how many CAs are between the issuer and the device. */
function hasIssued(issuer: X509Certificate, certificate: X509Certificate, below: number): boolean {
  return (
    issuer.ca &&
    certificate.checkIssued(issuer) &&
    below <= pathLengthOf(issuer) &&
    isSignedWithKeyOf(certificate, issuer)
  );
}

function pathLengthOf(issuer: X509Certificate): number {
  const what = 'basicConstraints';
  const value = extensionsOf(issuer).get(BASIC_CONSTRAINTS);
  if (value === undefined) return 0;
  const fields = readSequence(value, what);
  fields.optional(TAG.boolean, 'cA');
  const length = fields.optional(TAG.integer, 'pathLenConstraint');
  return length === undefined ? MAX_CERTIFICATES : readSmallInteger(length, 'pathLenConstraint');
}

function parse(der: CborValue): X509Certificate {
  if (!(der instanceof Uint8Array)) refuse('an attestation certificate (x5c) is not a byte string');
  try {
    const certificate = new X509Certificate(der);
    if (equalBytes(certificate.raw, der)) return certificate;
  } catch {
    // Fall through to the rejection, because OpenSSL's error message is not helpful.
  }
  return refuse('an attestation certificate (x5c) is not valid DER');
}

function isInTime({ validFrom, validTo }: X509Certificate, nowMs: number): boolean {
  return Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo);
}

function requireInTime(certificate: X509Certificate, nowMs: number): void {
  if (isInTime(certificate, nowMs)) return;
  const { validFrom, validTo } = certificate;
  refuse(
    `the device certificate is expired or not yet valid (valid from ${validFrom} to ${validTo})`,
  );
}

function extensionsOf({ raw }: X509Certificate): AttestingCertificate['extensions'] {
  const { extensions } = readCertificateParts(raw);
  return new Map([...extensions].map(([oid, { value }]) => [oid, value]));
}
