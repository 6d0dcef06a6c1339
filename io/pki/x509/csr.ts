// Parses the CSRs (PKCS#10, RFC 2986) that clients send to finalize an order. Invariant: an
// accepted CSR is signed by its own key, that key is allowed in a certificate, and its names are
// canonical. Only the names, the key and, for S/MIME, the keyUsage are used; other attributes and
// extensions are ignored. Never here: whether the names match the order.

import { hash } from 'node:crypto';
import type { Reading } from '../../../core/lib/json.ts';
import { type DeviceName, partsOf } from '../../../core/lib/names/device.ts';
import {
  type Identifier,
  identifierKey,
  readDnsName,
  readIpAddress,
  sortIdentifiers,
} from '../../../core/lib/names/identifier.ts';
import { canonicalIp } from '../../../core/lib/names/ip-address.ts';
import type { CsrFacts } from '../../../core/lib/primitives.ts';
import { contextTag, TAG } from '../der.ts';
import {
  childrenOf,
  DerReader,
  type DerValue,
  objectIdentifierOf,
  readSequence,
  wholeBitsOf,
} from '../der-reader.ts';
import { findExtension, readAltNames, readExtensions, readKeyUsage } from './extension-reader.ts';
import { thumbprintOf } from './jwk-thumbprint.ts';
import { commonNamesOf } from './name.ts';
import { OID } from './oids.ts';
import { keyTypeOf, type PublicKey, readPublicKey } from './public-key.ts';
import { attempt, demand, refuse } from './refusal.ts';
import {
  readSignatureAlgorithm,
  type SignatureAlgorithm,
  verifySignature,
} from './signature-algorithm.ts';

/** The parts of a CSR needed to build a certificate. */
export interface Csr extends CsrFacts {
  readonly publicKey: PublicKey;
  /** The first CN, canonical, if there is one. */
  readonly commonName: string | undefined;
  /** The bit numbers of the requested keyUsage; empty if unspecified. */
  readonly keyUsages: readonly number[];
}

interface SignedCsr {
  readonly info: DerValue;
  readonly algorithm: Uint8Array;
  readonly signature: Uint8Array;
}

export const MAX_CSR_BYTES = 65_536;
/** A CSR is parsed on receipt and again moments later for issuance, so cache a few. */
const MAX_REMEMBERED = 32;
const remembered = new Map<string, Csr>();

/** Reads a DER request: structure, names, key, signature. Reasons are whole sentences. */
export function readCsr(der: Uint8Array, devices?: readonly DeviceName[]): Reading<CsrFacts> {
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
  if (reading.ok) remember(key, reading.value);
  return reading;
}

function remember(key: string, csr: Csr): void {
  if (remembered.size >= MAX_REMEMBERED) remembered.delete(remembered.keys().next().value!);
  remembered.set(key, csr);
}

/** The three parts of a CSR. Throws Refusal or DerError. */
export function splitCsr(der: Uint8Array): SignedCsr {
  const outer = readSequence(der, 'it');
  const info = outer.next(TAG.sequence, 'the signed part');
  const algorithm = outer.next(TAG.sequence, 'the signature algorithm').bytes;
  const signature = wholeBitsOf(outer.next(TAG.bitString, 'the signature'), 'the signature');
  outer.end();
  return { info, algorithm, signature };
}

/** The CSR's SubjectPublicKeyInfo, unverified. Throws Refusal or DerError. */
export function readCsrSpki(der: Uint8Array): Uint8Array {
  return parseInfo(splitCsr(der).info.content).spki;
}

/** The CSR's key, if it is allowed in a certificate and has signed the CSR. Throws Refusal. */
export function provenKey(
  { info, signature }: SignedCsr,
  scheme: SignatureAlgorithm,
  spki: Uint8Array,
): Pick<Csr, 'spkiHash' | 'thumbprint' | 'keyType' | 'publicKey'> {
  const publicKey = demand(readPublicKey(spki));
  if (!verifySignature(scheme, publicKey, info.bytes, signature)) {
    refuse(
      "the CSR signature does not verify with the CSR's public key; " +
        'sign it with the matching private key',
    );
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
  const signed = splitCsr(der);
  const { info, algorithm } = signed;
  const { subject, spki, attributes } = parseInfo(info.content);
  const scheme = readSignatureAlgorithm(algorithm, 'the CSR');
  const { names: requested, keyUsages } = readRequested(attributes);
  // For S/MIME the CN is a person's name, which has not been validated.
  const isForMail = requested.length > 0 && requested.every(({ type }) => type === 'email');
  const commonNames = commonNamesOf(subject, 'the subject of the CSR')
    .filter((text) => text !== '' && !isForMail)
    .filter((text) => devices.length === 0 || isOfOtherHost(text, devices))
    .map(readCommonName);
  const names = sortIdentifiers([...commonNames, ...requested, ...devices]);
  if (names.length === 0) refuse('the CSR contains no names; add them to its subjectAltName');
  const commonName = commonNames[0]?.value;
  return { names, ...provenKey(signed, scheme, spki), commonName, keyUsages };
}

function parseInfo(content: Uint8Array): {
  subject: Uint8Array;
  spki: Uint8Array;
  attributes: DerValue[];
} {
  const fields = new DerReader(content, 'the signed part');
  // RFC 2986 §4.1 defines only version 0, but many clients write 2, so it is ignored.
  fields.next(TAG.integer, 'the version');
  const subject = fields.next(TAG.sequence, 'the subject').bytes;
  const spki = fields.next(TAG.sequence, 'the public key').bytes;
  const attributes = fields.next(contextTag(0, 'constructed'), 'the attributes');
  fields.end();
  return { subject, spki, attributes: childrenOf(attributes, 'the attributes') };
}

/**
 * A device's CN can be anything, such as its serial number or "Ann's phone", and is not copied into
 * the certificate. But a CN that names a host must be in the order.
 */
function isOfOtherHost(text: string, devices: readonly DeviceName[]): boolean {
  if (devices.some((device) => text === partsOf(device).serial)) return false;
  return canonicalIp(text) !== undefined || (text.includes('.') && readDnsName(text).ok);
}

function readCommonName(text: string): Identifier {
  const reading = canonicalIp(text) === undefined ? readDnsName(text) : readIpAddress(text);
  if (reading.ok) return reading.value;
  return refuse(`the CSR's CN is not a DNS name or an IP address: ${reading.reason}; omit the CN`);
}

/** The subjectAltName names and keyUsage in the extensionRequest attribute (RFC 2985 §5.4.2). */
function readRequested(attributes: readonly DerValue[]): {
  readonly names: readonly Identifier[];
  readonly keyUsages: readonly number[];
} {
  const requests = attributes.flatMap((attribute) => extensionRequestOf(attribute));
  if (requests.length > 1)
    refuse('the CSR has more than one extensionRequest; combine them into one');
  const [request] = requests;
  if (request === undefined) return { names: [], keyUsages: [] };
  const extensions = readExtensions(request, 'the CSR');
  const altName = findExtension(extensions, 'subjectAltName');
  const names = altName === undefined ? [] : readAltNames(altName.value, 'the CSR');
  const usage = findExtension(extensions, 'keyUsage');
  // Only S/MIME uses the requested keyUsage; otherwise it is ignored, even if malformed.
  const isRead = usage !== undefined && names.some(({ type }) => type === 'email');
  return { names, keyUsages: isRead ? readKeyUsage(usage.value) : [] };
}

/** The values of an attribute, if it has one of these types. */
export function extensionRequestOf(
  attribute: DerValue,
  types: readonly string[] = [OID.extensionRequest],
): Uint8Array[] {
  const what = 'an attribute of the CSR';
  const fields = readSequence(attribute.bytes, what);
  const type = objectIdentifierOf(fields.next(TAG.objectIdentifier, 'its type'), what);
  const values = fields.next(TAG.set, 'its values');
  fields.end();
  if (!types.includes(type)) return [];
  return childrenOf(values, 'extensionRequest').map((value) => value.bytes);
}
