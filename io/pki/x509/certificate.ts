// Builds, signs and parses certificates (RFC 5280 §4.1).
// Invariant: a certificate contains exactly its plan, so the same plan and a deterministic key give
// the same bytes.
// Never here: what a certificate should contain (server/ca/profile.ts, server/ca/leaves/lint.ts).

import { hash, X509Certificate } from 'node:crypto';
import { equalBytes, toHex } from '../../../core/lib/bytes.ts';
import type { Reading } from '../../../core/lib/json.ts';
import type { CertificateInfo } from '../../../core/lib/primitives.ts';
import { quote } from '../../printable.ts';
import { contextTag, explicit, integer, sequence, TAG, time, unsignedInteger } from '../der.ts';
import {
  DerReader,
  type DerValue,
  readBitString,
  readDer,
  readSmallInteger,
  readTime,
} from '../der-reader.ts';
import {
  type Extension,
  findExtension,
  readBasicConstraints,
  readExtensions,
} from './extension-reader.ts';
import { attempt, refuse } from './refusal.ts';
import { type Signer, withSignature } from './signer.ts';

/** The contents of a certificate to be built. Byte strings are DER unless noted. */
export interface CertificatePlan {
  /** Big-endian magnitude, not DER. */
  readonly serial: Uint8Array;
  readonly issuer: Uint8Array;
  readonly subject: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly spki: Uint8Array;
  /** Each is a complete DER Extension. */
  readonly extensions: readonly Uint8Array[];
}

/** A parsed certificate; byte strings are views of its DER. */
export interface Certificate {
  readonly der: Uint8Array;
  readonly tbs: Uint8Array;
  /** 1, 2 or 3. */
  readonly version: number;
  /** Lower-case hexadecimal without leading zero bytes; see `formatSerial`. */
  readonly serial: string;
  /** The AlgorithmIdentifier inside the signed part, and the one outside. */
  readonly signedAlgorithm: Uint8Array;
  readonly signatureAlgorithm: Uint8Array;
  readonly issuer: Uint8Array;
  readonly validity: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly subject: Uint8Array;
  readonly spki: Uint8Array;
  readonly extensions: readonly Extension[];
  readonly signature: Uint8Array;
}

const V3 = explicit(0, integer(2));

/** Builds and signs; DER. Blocks while a token signs. */
export function signCertificate(plan: CertificatePlan, key: Signer): Uint8Array {
  const tbs = encodeTbs(plan, key.signatureAlgorithm);
  return withSignature(tbs, key, key.sign(tbs));
}

export async function signCertificateAsync(
  plan: CertificatePlan,
  key: Signer,
): Promise<Uint8Array> {
  const tbs = encodeTbs(plan, key.signatureAlgorithm);
  return withSignature(tbs, key, await key.signAsync(tbs));
}

/** The part that is signed. */
export function encodeTbs(plan: CertificatePlan, signatureAlgorithm: Uint8Array): Uint8Array {
  return sequence(
    V3,
    unsignedInteger(plan.serial),
    signatureAlgorithm,
    plan.issuer,
    sequence(time(plan.notBeforeMs), time(plan.notAfterMs)),
    plan.subject,
    plan.spki,
    ...(plan.extensions.length === 0 ? [] : [explicit(3, sequence(...plan.extensions))]),
  );
}

/** Reads enough of a DER certificate to look it up (RFC 8555 §7.6). */
export function readCertificate(der: Uint8Array): Reading<CertificateInfo> {
  return attempt('the certificate', () => {
    const { serial, spki, notBeforeMs, notAfterMs } = parseCertificate(der);
    return { serial, spkiHash: hash('sha256', spki, 'base64url'), notBeforeMs, notAfterMs };
  });
}

/** Parses a DER certificate. Throws X509Refusal or DerError; the signature is not verified. */
export function parseCertificate(der: Uint8Array): Certificate {
  const outer = new DerReader(readDer(der, TAG.sequence, 'it').content, 'the certificate');
  const tbs = outer.next(TAG.sequence, 'the signed part');
  const signatureAlgorithm = outer.next(TAG.sequence, 'the signature algorithm').bytes;
  const signature = readBitString(outer.next(TAG.bitString, 'the signature'), 'the signature');
  outer.end();
  return { der, tbs: tbs.bytes, signatureAlgorithm, signature, ...parseTbs(tbs.content) };
}

function parseTbs(
  content: Uint8Array,
): Omit<Certificate, 'der' | 'tbs' | 'signatureAlgorithm' | 'signature'> {
  const fields = new DerReader(content, 'the signed part');
  const version = fields.optional(contextTag(0, 'constructed'), 'the version');
  const serial = formatSerial(fields.next(TAG.integer, 'the serial number'));
  const signedAlgorithm = fields.next(TAG.sequence, 'the signed algorithm').bytes;
  const issuer = fields.next(TAG.sequence, 'the issuer').bytes;
  const validity = fields.next(TAG.sequence, 'the validity');
  const subject = fields.next(TAG.sequence, 'the subject').bytes;
  const spki = fields.next(TAG.sequence, 'the public key').bytes;
  for (const number of [1, 2]) fields.optional(contextTag(number, 'primitive'), 'a unique id');
  const extensions = fields.optional(contextTag(3, 'constructed'), 'the extensions');
  fields.end();
  return {
    version: version === undefined ? 1 : versionOf(version.content),
    serial,
    signedAlgorithm,
    issuer,
    validity: validity.bytes,
    ...parseValidity(validity.content),
    subject,
    spki,
    extensions: extensions === undefined ? [] : readExtensions(extensions.content, 'it'),
  };
}

/**
 * A serial number as OpenSSL prints it. Older CAs have negative and zero-padded ones, which
 * verifiers should tolerate (RFC 5280 §4.1.2.2).
 */
export function formatSerial({ content }: DerValue): string {
  if (content.length === 0) refuse('the serial number is an empty integer');
  const value = BigInt.asIntN(8 * content.length, BigInt(`0x${toHex(content)}`));
  const digits = (value < 0n ? -value : value).toString(16);
  return `${value < 0n ? '-' : ''}${digits.length % 2 === 0 ? '' : '0'}${digits}`;
}

/** Two nodes may sign for one order, so the signatures can differ. */
export function isSameCertificate(a: Certificate, b: Certificate): boolean {
  return equalBytes(a.tbs, b.tbs);
}

/** A root names itself as issuer. */
export function isSelfIssued({ issuer, subject }: Certificate): boolean {
  return equalBytes(issuer, subject);
}

export function isCaCertificate({ extensions }: Pick<Certificate, 'extensions'>): boolean {
  const constraints = findExtension(extensions, 'basicConstraints');
  return constraints !== undefined && readBasicConstraints(constraints.value).ca;
}

function versionOf(der: Uint8Array): number {
  const version = readSmallInteger(readDer(der, TAG.integer, 'the version'), 'the version') + 1;
  return version <= 3
    ? version
    : refuse(`the certificate has unsupported version ${version}; the highest is 3`);
}

function parseValidity(content: Uint8Array): { notBeforeMs: number; notAfterMs: number } {
  const fields = new DerReader(content, 'the validity');
  const notBeforeMs = readTime(fields.any('notBefore'), 'notBefore');
  const notAfterMs = readTime(fields.any('notAfter'), 'notAfter');
  fields.end();
  return { notBeforeMs, notAfterMs };
}

/** The subject name, quoted and safe to display. */
export function formatSubject({ der }: Certificate): string {
  return shown(new X509Certificate(der).subject);
}

/** The issuer name that the certificate claims. */
export function formatIssuer({ der }: Certificate): string {
  return shown(new X509Certificate(der).issuer);
}

/** Formats a possibly empty name on one line. */
function shown(name: string | undefined): string {
  return quote((name ?? '').replaceAll('\n', ', '));
}

/** The `notAfter` of a certificate that never expires (RFC 5280 §4.1.2.5). */
export const NO_EXPIRY_MS = Date.UTC(9999, 11, 31, 23, 59, 59);
