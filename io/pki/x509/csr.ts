// Parses the CSRs (PKCS#10, RFC 2986) that clients send to finalize an order. Invariant: an
// accepted CSR is signed by its own key, that key is allowed in a certificate, and its names are
// canonical. Only the names, the key and, for S/MIME, the keyUsage are used; other attributes and
// extensions are ignored, even if malformed. Never here: whether the names match the order.

import { hash } from 'node:crypto';
import { putLatest } from '../../../core/lib/bounded-map.ts';
import type { Reading } from '../../../core/lib/json.ts';
import { type DeviceName, splitDeviceName } from '../../../core/lib/names/device.ts';
import {
  type Identifier,
  identifierKey,
  readDnsName,
  readIpAddress,
  sortIdentifiers,
} from '../../../core/lib/names/identifier.ts';
import { canonicalIp } from '../../../core/lib/names/ip-address.ts';
import { ACME_TYPES } from '../../../core/lib/names/name-types.ts';
import type { CsrInfo } from '../../../core/lib/primitives.ts';
import {
  type CsrParts,
  type Field,
  fieldText,
  readFields,
  readMembers,
  splitCsr,
} from './csr-parts.ts';
import { readAltNames, readKeyUsage } from './extension-reader.ts';
import { thumbprintOf } from './jwk-thumbprint.ts';
import { OID } from './oids.ts';
import { keyTypeOf, type PublicKey, readPublicKey } from './public-key.ts';
import { attempt, refuse, unwrapOrRefuse } from './refusal.ts';
import {
  readSignatureAlgorithm,
  type SignatureAlgorithm,
  verifySignature,
} from './signature-algorithm.ts';

/** The parts of a CSR needed to build a certificate. */
export interface Csr extends CsrInfo {
  readonly publicKey: PublicKey;
  /** The first CN, canonical, if there is one. */
  readonly commonName: string | undefined;
  /** The bit numbers of the requested keyUsage; empty if unspecified. */
  readonly keyUsages: readonly number[];
}

export type CsrKey = Pick<Csr, 'spkiHash' | 'thumbprint' | 'keyType' | 'publicKey'>;

export const MAX_CSR_BYTES = 65_536;
/** A CSR is parsed on receipt and again moments later for issuance, so cache a few. */
const MAX_REMEMBERED = 32;
const remembered = new Map<string, Csr>();

/** Reads a DER request: structure, names, key, signature. Reasons are whole sentences. */
export function readCsr(der: Uint8Array, devices?: readonly DeviceName[]): Reading<CsrInfo> {
  const reading = readFullCsr(der, devices);
  if (!reading.ok) return reading;
  const { names, spkiHash, thumbprint, keyType } = reading.value;
  return { ok: true, value: { names, spkiHash, thumbprint, keyType } };
}

/** As `readCsr`, with the key and the common name. */
export function readFullCsr(der: Uint8Array, devices: readonly DeviceName[] = []): Reading<Csr> {
  if (der.length > MAX_CSR_BYTES) {
    return { ok: false, reason: `the CSR is longer than ${MAX_CSR_BYTES} bytes` };
  }
  const key = [hash('sha256', der, 'base64url'), ...devices.map(identifierKey)].join('\n');
  const known = remembered.get(key);
  if (known !== undefined) return { ok: true, value: known };
  // Copy it, so that the cached value does not change if the caller reuses its buffer.
  const reading = attempt('the CSR', () => parseCsr(der.slice(), devices));
  if (reading.ok) putLatest(remembered, key, reading.value, MAX_REMEMBERED);
  return reading;
}

/**
 * The CSR's key, if it is allowed in a certificate and has signed the CSR. `legacy` is its signature
 * algorithm, if the caller accepts one that is otherwise refused. Throws X509Refusal or DerError.
 */
export function provenKey(
  { info, algorithm, signature, spki }: CsrParts,
  legacy?: SignatureAlgorithm,
): CsrKey {
  // The key comes first, because no other signature algorithm would help an unsupported key.
  const publicKey = unwrapOrRefuse(readPublicKey(spki));
  // Java 11 and Mbed TLS 2 write NULL parameters for ECDSA.
  const scheme = legacy ?? readSignatureAlgorithm(algorithm, 'the CSR', { allowsNull: true });
  if (!verifySignature(scheme, publicKey, info, signature)) {
    refuse({
      problem: "the CSR signature does not verify with the CSR's public key",
      fix: 'sign it with the matching private key',
    });
  }
  const { spkiHash } = publicKey;
  return {
    spkiHash,
    thumbprint: thumbprintOf(publicKey),
    keyType: keyTypeOf(publicKey),
    publicKey,
  };
}

function parseCsr(der: Uint8Array, devices: readonly DeviceName[]): Csr {
  const parts = splitCsr(der);
  const { names: requested, keyUsages } = readRequested(parts.attributes);
  // For S/MIME the CN is a person's name, which has not been validated.
  const isForMail = requested.length > 0 && requested.every(({ type }) => type === 'email');
  const commonNames = parts.subject
    .filter(({ oid }) => oid === OID.commonName && !isForMail)
    .map(fieldText)
    .filter((text) => (devices.length === 0 ? text !== '' : isOfOtherHost(text ?? '', devices)))
    .map(readCommonName);
  const names = sortIdentifiers([...commonNames, ...requested, ...devices]);
  if (names.length === 0)
    refuse({ problem: 'the CSR contains no names', fix: 'add them to its subjectAltName' });
  const commonName = commonNames[0]?.value;
  return { names, ...provenKey(parts), commonName, keyUsages };
}

/**
 * A device's CN can be anything, such as its serial number or "Ann's phone", and is not copied into
 * the certificate. But a CN that names a host must be in the order.
 */
function isOfOtherHost(text: string, devices: readonly DeviceName[]): boolean {
  if (devices.some((device) => text === splitDeviceName(device).serial)) return false;
  return canonicalIp(text) !== undefined || (text.includes('.') && readDnsName(text).ok);
}

function readCommonName(text: string | undefined): Identifier {
  if (text === undefined) {
    refuse({
      problem: 'the common name in the subject of the CSR is not readable text',
      fix: 'use UTF8String',
    });
  }
  const reading = canonicalIp(text) === undefined ? readDnsName(text) : readIpAddress(text);
  if (reading.ok) return reading.value;
  return refuse({
    problem: `the CSR's CN is not a DNS name or an IP address: ${reading.reason}`,
    fix: 'omit the CN',
  });
}

/** The subjectAltName names and keyUsage in the extensionRequest attribute (RFC 2985 §5.4.2). */
function readRequested(attributes: readonly Field[]): {
  readonly names: readonly Identifier[];
  readonly keyUsages: readonly number[];
} {
  const requests = attributes
    .filter(({ oid }) => oid === OID.extensionRequest)
    .flatMap(({ value }) => readMembers(value));
  if (requests.length > 1)
    refuse({ problem: 'the CSR has more than one extensionRequest', fix: 'combine them into one' });
  const extensions = readFields(requests);
  const altName = singleExtension(extensions, OID.subjectAltName);
  if (altName === undefined && extensions.some(({ oid }) => oid === undefined)) {
    refuse({
      problem: 'the extensions of the CSR are not valid DER, so its names cannot be read',
      fix: 'create a new CSR',
    });
  }
  const names = altName === undefined ? [] : readAltNames(altName, 'the CSR', ACME_TYPES);
  // Only S/MIME uses the requested keyUsage.
  const isForMail = names.some(({ type }) => type === 'email');
  const usage = isForMail ? singleExtension(extensions, OID.keyUsage) : undefined;
  return { names, keyUsages: usage === undefined ? [] : readKeyUsage(usage) };
}

function singleExtension(extensions: readonly Field[], type: string): Uint8Array | undefined {
  const found = extensions.filter(({ oid }) => oid === type);
  if (found.length > 1)
    refuse({ problem: `the CSR has extension ${type} twice`, fix: 'combine them into one' });
  return found[0]?.value.content;
}
