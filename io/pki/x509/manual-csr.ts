// Reads the CSRs that operators bring from appliances, which follow the standards loosely and often
// cannot be changed. A name that cannot go into a certificate is reported instead of rejected.
// Invariant: as in csr.ts, an accepted CSR is signed by its own key, and that key is allowed in a
// certificate. Never here: CSRs of ACME clients.

import { domainToASCII } from 'node:url';
import { fromBase64 } from '../../../core/lib/bytes.ts';
import type { Reading } from '../../../core/lib/json.ts';
import {
  type Identifier,
  type IdentifierReading,
  readDnsName,
  readIdentifier,
  readIpAddress,
  sortIdentifiers,
} from '../../../core/lib/names/identifier.ts';
import { bytesToIp, canonicalIp } from '../../../core/lib/names/ip-address.ts';
import { scanPem } from '../../../core/lib/pem.ts';
import { decodeText } from '../../files/operator-file.ts';
import { contextTag, TAG } from '../der.ts';
import { knownDer } from '../der-kind.ts';
import {
  childrenOf,
  DerReader,
  type DerValue,
  objectIdentifierOf,
  readDer,
  readSequence,
} from '../der-reader.ts';
import { fromPem } from '../pem.ts';
import { type Csr, extensionRequestOf, MAX_CSR_BYTES, provenKey, splitCsr } from './csr.ts';
import { findExtension, GENERAL_NAME_TYPES, readExtensions } from './extension-reader.ts';
import { GENERAL_NAME } from './extensions.ts';
import { commonNamesOf } from './name.ts';
import { OID } from './oids.ts';
import { attempt, refuse } from './refusal.ts';
import { readSignatureAlgorithm, type SignatureAlgorithm } from './signature-algorithm.ts';

export interface ManualCsr extends Csr {
  /** What the CSR names besides `names`, such as `CN "HP LaserJet"`. */
  readonly ignored: readonly string[];
}

/** A name in a CSR: how to report it, and its identifier if it is a valid one. */
type Candidate = readonly [label: string, name: Identifier | undefined];

const WHAT = 'the CSR';
const EXTENSION_REQUESTS = [OID.extensionRequest, OID.microsoftExtensionRequest];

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
    const signed = splitCsr(der);
    const fields = new DerReader(signed.info.content, 'the signed part');
    fields.next(TAG.integer, 'the version');
    const subject = fields.next(TAG.sequence, 'the subject').bytes;
    const spki = fields.next(TAG.sequence, 'the public key').bytes;
    // RFC 2986 requires the attributes even if there are none, but some programs leave them out.
    const attributes = fields.optional(contextTag(0, 'constructed'), 'the attributes');
    fields.end();
    const key = provenKey(signed, schemeOf(signed.algorithm), spki);
    const commonNames = commonNamesIn(subject);
    const all = [...commonNames, ...(attributes ? altNamesIn(attributes) : [])];
    // Next to a host, an email address is the administrator's contact.
    const hasHost = all.some(([, name]) => name !== undefined && name.type !== 'email');
    const isUsed = ([, name]: Candidate) => !!name && !(hasHost && name.type === 'email');
    return {
      ...key,
      names: sortIdentifiers(all.filter(isUsed).map(([, name]) => name!)),
      commonName: commonNames.find(isUsed)?.[1]?.value,
      keyUsages: [],
      ignored: all.filter((each) => !isUsed(each)).map(([label]) => label),
    };
  });
}

/** Reads a name as people write it: a host name, possibly in Unicode, an IP or an email address. */
export function readName(written: string): IdentifierReading {
  const text = written.trim().replace(/^(?:DNS|IP|email):/i, '');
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
  const text = decodeText(bytes) ?? Buffer.from(bytes).toString('latin1');
  const blocks = fromPem(text);
  const kinds = blocks.map(({ der }) => knownDer(der)?.kind);
  const requests = blocks.filter((_, at) => kinds[at] === 'request');
  if (requests.length > 1) refuse(`found ${requests.length} CSRs; sign one at a time`);
  if (requests.length === 1) return csrIn(requests[0]!.der, 0);
  const other = binary ?? kinds.find((kind) => kind !== undefined);
  if (other !== undefined) refuse(`expected a CSR, but found this instead: ${other}`);
  if (blocks.length > 0 || scanPem(text).truncated !== undefined) {
    refuse('the PEM block is incomplete or corrupted');
  }
  const decoded = depth > 0 ? fromBase64(text.replace(/\s/g, '')) : undefined;
  return decoded?.length ? csrIn(decoded, depth - 1) : refuse('found no CSR in PEM or DER format');
}

function schemeOf(algorithm: Uint8Array): SignatureAlgorithm {
  const name = 'the signature algorithm';
  const oid = objectIdentifierOf(
    readSequence(algorithm, name).next(TAG.objectIdentifier, name),
    name,
  );
  return SHA1.get(oid) ?? readSignatureAlgorithm(algorithm, WHAT);
}

/** A CN that cannot be decoded, such as one in a legacy character set, is no host name either. */
function commonNamesIn(subject: Uint8Array): readonly Candidate[] {
  const reading = attempt(WHAT, () => commonNamesOf(subject, WHAT));
  if (!reading.ok) return [['an unreadable CN', undefined]];
  return reading.value.filter((text) => text !== '').map((text) => candidate('CN', text));
}

function altNamesIn(attributes: DerValue): readonly Candidate[] {
  return childrenOf(attributes, 'the attributes')
    .flatMap((attribute) => extensionRequestOf(attribute, EXTENSION_REQUESTS))
    .flatMap((request) => findExtension(readExtensions(request, WHAT), 'subjectAltName') ?? [])
    .flatMap(({ value }) => childrenOf(readDer(value, TAG.sequence, 'subjectAltName'), WHAT))
    .filter(({ content }) => content.length > 0)
    .map(altName);
}

/** The content decides the type, because devices put IP addresses into dNSName. */
function altName({ tag, content }: DerValue): Candidate {
  const isAddress = tag === GENERAL_NAME.ip && (content.length === 4 || content.length === 16);
  if (isAddress) return candidate('SAN', bytesToIp(content));
  if (tag === GENERAL_NAME.dns || tag === GENERAL_NAME.email) {
    return candidate('SAN', Buffer.from(content).toString('utf8'));
  }
  return [`a SAN of type ${GENERAL_NAME_TYPES.get(tag) ?? 'iPAddress or unknown'}`, undefined];
}

/** Only ASCII counts: a CN such as "Büro" is a description, not an internationalized host name. */
function candidate(field: string, text: string): Candidate {
  const reading = /^[ -~]*$/.test(text) ? readName(text) : undefined;
  return [`${field} "${text.slice(0, 100)}"`, reading?.ok ? reading.value : undefined];
}
