// Reads the CSRs that operators bring from appliances, which follow the standards loosely and often
// cannot be changed. Whatever cannot go into a certificate is reported instead of rejected.
// Invariant: as in csr.ts, an accepted CSR is signed by its own key, and that key is allowed in a
// certificate. Never here: CSRs of ACME clients.

import { domainToASCII } from 'node:url';
import { equalBytes, fromBase64 } from '../../../core/lib/bytes.ts';
import type { Reading } from '../../../core/lib/json.ts';
import {
  type Identifier,
  type IdentifierReading,
  readDnsName,
  readIdentifier,
  readIpAddress,
} from '../../../core/lib/names/identifier.ts';
import { bytesToIp, canonicalIp } from '../../../core/lib/names/ip-address.ts';
import {
  GENERAL_NAME,
  IDENTITY_TYPES,
  isBareUri,
  NAME_TYPES,
  splitPrefix,
} from '../../../core/lib/names/name-types.ts';
import { isUnmarkedUtf16, scanPem } from '../../../core/lib/pem.ts';
import { decodeText } from '../../files/operator-file.ts';
import { octetString, TAG } from '../der.ts';
import { knownDer } from '../der-kind.ts';
import { DerReader, type DerValue, readDer } from '../der-reader.ts';
import { fromPem } from '../pem.ts';
import { type CsrKey, MAX_CSR_BYTES, provenKey } from './csr.ts';
import { altNameLabel, attributeLabel, extensionLabels, subjectLabel } from './csr-labels.ts';
import { type Field, fieldText, readFields, readMembers, splitCsr } from './csr-parts.ts';
import { GENERAL_NAME_TYPES, type RawName, rawName } from './general-name.ts';
import { keyIdOf } from './issuer.ts';
import { OID } from './oids.ts';
import { attempt, refuse, unlessMalformed } from './refusal.ts';
import { readAlgorithmId, type SignatureAlgorithm } from './signature-algorithm.ts';

export interface ManualCsr extends CsrKey {
  /** The CNs and SANs that are valid names, in the CSR's order. */
  readonly commonNames: readonly WrittenName[];
  readonly altNames: readonly WrittenName[];
  /** The same for the `unstructuredName` fields of its subject. */
  readonly unstructuredNames: readonly WrittenName[];
  /** Its last CN, its URIs and its UPNs, which only some profiles take. They may be invalid. */
  readonly identities: readonly Identity[];
  /** A label for each SAN that is neither among `altNames` nor an identity. */
  readonly otherAltNames: readonly string[];
  /** A label for everything that it asks for besides `altNames`, such as `CN "HP LaserJet"`. */
  readonly requested: readonly string[];
  /** Those of `requested` that are for a CN or a SAN. */
  readonly requestedNames: readonly string[];
}

export interface Identity extends RawName {
  /** As in `requested`. */
  readonly label: string;
}

/** A name, and how the CSR or the operator spelled it. */
export interface WrittenName {
  readonly text: string;
  readonly name: Identifier;
}

type Item = WrittenName | Identity | string;

const WHAT = 'the CSR';
/** Bounds the work on pasted text. */
const MAX_BARE_BLOCKS = 16;

/**
 * Old firmware signs with nothing else. The signature only shows possession of the key, and nothing
 * that the CA signs uses SHA-1, so a collision gains nothing.
 */
const SHA1: ReadonlyMap<string, SignatureAlgorithm> = new Map<string, SignatureAlgorithm>([
  ['1.2.840.113549.1.1.5', { family: 'rsa', hash: 'sha1' }],
  // The OIW identifier of the same algorithm, which Windows has used.
  ['1.3.14.3.2.29', { family: 'rsa', hash: 'sha1' }],
  ['1.2.840.10045.4.1', { family: 'ec', hash: 'sha1' }],
]);

/** Finds the CSR in a file or in pasted text: DER, PEM with any label, or base64 of either. */
export function findCsr(bytes: Uint8Array): Reading<Uint8Array> {
  return attempt(WHAT, () => csrIn(bytes, 1));
}

/** Reads a DER request. It may have no names. */
export function readManualCsr(der: Uint8Array): Reading<ManualCsr> {
  return attempt(WHAT, () => {
    if (der.length > MAX_CSR_BYTES) refuse(`the CSR is longer than ${MAX_CSR_BYTES} bytes`);
    const parts = splitCsr(der);
    const algorithm = readAlgorithmId(parts.algorithm, 'the signature algorithm');
    const key = provenKey(parts, SHA1.get(algorithm.oid));
    const subject = parts.subject.filter((field) => fieldText(field) !== '');
    const commonNameFields = subject.filter(({ oid }) => oid === OID.commonName);
    const requests = parts.attributes.filter(isExtensionRequest);
    const extensions = readFields(requests.flatMap(({ value }) => readMembers(value)));
    const items = extensions.flatMap((extension) => readExtension(extension, key));
    const altNames = items.filter((item) => typeof item !== 'string' && 'name' in item);
    const identities = [
      // Active Directory has a common name for each container. The holder's comes last.
      ...commonNameFields.slice(-1).map((field): Identity => {
        return { type: 'cn', text: fieldText(field) ?? '', label: subjectLabel(field) };
      }),
      ...items.filter((item) => typeof item !== 'string' && 'label' in item),
    ];
    const labels = [
      ...subject.map(subjectLabel),
      ...items.flatMap(labelOf),
      ...parts.attributes.filter((field) => !isExtensionRequest(field)).map(attributeLabel),
    ];
    const sans = extensions.filter(({ oid }) => oid === OID.subjectAltName);
    const sanItems = sans.flatMap((extension) => readExtension(extension, key));
    const nameLabels = [...commonNameFields.map(subjectLabel), ...sanItems.flatMap(labelOf)];
    return {
      ...key,
      commonNames: namesIn(commonNameFields),
      altNames,
      unstructuredNames: namesIn(subject.filter(({ oid }) => oid === OID.unstructuredName)),
      identities,
      otherAltNames: sanItems.filter((item) => typeof item === 'string'),
      requested: [...new Set(labels)],
      requestedNames: [...new Set(nameLabels)],
    };
  });
}

/**
 * Reads a SAN as people write it: a host name, possibly in Unicode, an IP or an email address, a SPIFFE ID
 * or a URN. Other URIs need `URI:` in front, and UPNs `UPN:`.
 */
export function readName(written: string): IdentifierReading {
  const { type, rest: text } = splitPrefix(written.trim());
  if (type === 'upn') return NAME_TYPES.upn.read(text);
  if (type === 'uri' || isBareUri(text)) return NAME_TYPES.uri.read(text);
  if (canonicalIp(text) !== undefined) return readIpAddress(text);
  if (text.includes('@')) return readIdentifier({ type: 'email', value: text });
  const host = text.replace(/(?<=.)\.$/, '');
  return readDnsName((/^[ -~]*$/.test(host) ? host : domainToASCII(host)) || host);
}

/** `depth`: how many layers of base64 to remove. */
function csrIn(bytes: Uint8Array, depth: number): Uint8Array {
  const binary = knownDer(bytes)?.kind;
  // Some devices pad the file.
  if (binary === 'request') return new DerReader(bytes, WHAT).any(WHAT).bytes;
  const text = decodeText(bytes);
  const pem = fromPem(text).map(({ der }) => der);
  const isPem = pem.length > 0 || scanPem(text).truncated !== undefined;
  const blocks = isPem ? pem : bareBlocks(text);
  const kinds = blocks.map((der) => knownDer(der)?.kind);
  const requests = blocks.filter((_, at) => kinds[at] === 'request');
  if (requests.length > 1)
    refuse({ problem: `found ${requests.length} CSRs`, fix: 'sign one at a time' });
  if (requests.length === 1) return csrIn(requests[0]!, 0);
  const other = binary ?? kinds.find((kind) => kind !== undefined);
  if (other !== undefined) refuse(`expected a CSR, but found this instead: ${other}`);
  if (isPem) refuse('the PEM block is incomplete or corrupted');
  if (isUnmarkedUtf16(text)) refuse('found UTF-16 without a byte order mark; save it as UTF-8');
  const decoded = depth > 0 ? fromBase64(text.replace(/\s/g, '')) : undefined;
  const isDamaged = blocks.length > 0 && (decoded === undefined || decoded[0] === TAG.sequence);
  if (isDamaged) refuse('the base64 text is incomplete or corrupted');
  return decoded?.length ? csrIn(decoded, depth - 1) : refuse('found no CSR in PEM or DER format');
}

/**
 * Decodes base64 that stands between other lines, as Cisco IOS prints it. A SEQUENCE of a CSR's size
 * starts with MH or MI, and contains its length, so words that follow it do no harm.
 */
function bareBlocks(text: string): Uint8Array[] {
  const starts = [...text.matchAll(/\bM[HI][A-Za-z0-9+/]{14}/g)].slice(0, MAX_BARE_BLOCKS);
  return starts.map(({ index }) => {
    const [base64 = ''] = text.slice(index).split(/[^A-Za-z0-9+/\s]/, 1);
    return Buffer.from(base64.replace(/\s/g, ''), 'base64');
  });
}

/** A valid name has no label. */
function labelOf(item: Item): readonly string[] {
  if (typeof item === 'string') return [item];
  return 'label' in item ? [item.label] : [];
}

function isExtensionRequest({ oid }: Field): boolean {
  return oid === OID.extensionRequest || oid === OID.microsoftExtensionRequest;
}

/** The valid SANs and the identities in an extension, and labels for the rest of it. */
function readExtension({ oid, value }: Field, key: CsrKey): readonly Item[] {
  if (oid === OID.subjectAltName) {
    const list = unlessMalformed(() => readDer(value.content, TAG.sequence, WHAT));
    return list ? readMembers(list).flatMap(readAltName) : ['an unreadable SAN'];
  }
  // Every certificate gets this key identifier.
  const isOwnKeyId =
    oid === OID.subjectKeyIdentifier &&
    equalBytes(value.content, octetString(keyIdOf(key.publicKey.bits)));
  return isOwnKeyId ? [] : extensionLabels({ oid, value });
}

/** The content decides the type, because devices put IP addresses into dNSName. */
function readAltName(value: DerValue): Item[] {
  const { tag, content } = value;
  const isAddress = tag === GENERAL_NAME.ip && (content.length === 4 || content.length === 16);
  if (isAddress || tag === GENERAL_NAME.dns || tag === GENERAL_NAME.email) {
    const text = isAddress ? bytesToIp(content) : Buffer.from(content).toString('utf8');
    return text === '' ? [] : [writtenName(text) ?? altNameLabel(text)];
  }
  const raw = unlessMalformed(() => rawName(value, IDENTITY_TYPES));
  if (raw) return [{ ...raw, label: altNameLabel(`${NAME_TYPES[raw.type].label}:${raw.text}`) }];
  const type = GENERAL_NAME_TYPES.get(tag);
  return [type === undefined ? 'an unreadable SAN' : `a SAN of type ${type}`];
}

function namesIn(fields: readonly Field[]): readonly WrittenName[] {
  return fields.flatMap((field) => writtenName(fieldText(field) ?? '') ?? []);
}

/** Only ASCII counts: a CN such as "Büro" is a description, not an internationalized host name. */
function writtenName(text: string): WrittenName | undefined {
  const reading = /^[ -~]*$/.test(text) ? readName(text) : undefined;
  const isUsable = reading?.ok && !IDENTITY_TYPES.includes(reading.value.type);
  return isUsable ? { text, name: reading.value } : undefined;
}
