// Fake cryptography for the simulator: the nodes' primitives, and the keys, CSRs and certificates
// of clients and the CA. It is cheap, deterministic and insecure, but fails like the real thing: a
// signature is a keyed hash of the message, so a forged or corrupted one is rejected. With
// --real-crypto, sim/cli injects real cryptography instead.

import type { IssueRequest, IssueResult } from '../../../core/features/ca/issuance.ts';
import type { AttestationQuestion, AttestedKey } from '../../../core/lib/attestation.ts';
import {
  fromBase64Url,
  fromUtf8,
  toBase64,
  toBase64Url,
  toHex,
  toUtf8,
} from '../../../core/lib/bytes.ts';
import { bad, isJsonObject, parseJson, type Reading } from '../../../core/lib/json.ts';
import type { Jwk } from '../../../core/lib/jws-algorithm.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import type {
  CertificateInfo,
  CsrInfo,
  KeyInfo,
  Primitives,
} from '../../../core/lib/primitives.ts';
import { digestOf, fakeSha256, keyedDigest } from '../../lib/hash.ts';

/** A key pair of a client. */
export interface SimKey {
  /** The JWS algorithm it signs with. */
  readonly alg: string;
  readonly jwk: Jwk;
  readonly thumbprint: string;
  readonly spkiHash: string;
  /** The key type that a node reads from a CSR. */
  readonly keyType: string;
  /** Signs the ASCII `message`. */
  sign(message: string): Uint8Array;
}

/** The contents of a CRL to sign. */
export interface ListOrder {
  readonly ca: string;
  readonly number: number;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
  readonly revoked: readonly {
    readonly serial: string;
    readonly atMs: number;
    readonly reason: number;
  }[];
}

/** The name of a client's `count`-th key. */
export function clientKey(client: number, count: number): string {
  return `client-${client}-key-${count}`;
}

export interface SimCrypto {
  readonly primitives: Primitives;
  /** The same name always gives the same key pair. Every profile allows the default type. */
  newKey(name: string, keyType?: 'rsa:2048'): SimKey;
  /** A CSR as base64url, for these names and signed with this key. */
  encodeCsr(names: readonly Identifier[], key: SimKey): string;
  /**
   * Issues a certificate, as a pure function of its arguments. As with ECDSA, `entropy` changes only the
   * signature. Real keys sign deterministically, and ignore it.
   */
  issue(request: IssueRequest, entropy?: string): IssueResult;
  buildCrl(order: ListOrder): Uint8Array;
}

/** Domain separation for the hash. `fakeSha256` uses 1. */
const SALT = {
  mac: 2,
  secret: 3,
  signature: 4,
  spki: 5,
  serial: 6,
  seal: 7,
  mask: 8,
} as const;
const TAG = 32;
const DEFAULT_VALIDITY_MS = 90 * 86_400_000;

export function cheapCrypto(validityMs: number = DEFAULT_VALIDITY_MS): SimCrypto {
  return {
    primitives: PRIMITIVES,
    newKey,
    encodeCsr: (names, { spkiHash, thumbprint, keyType }) => {
      return toBase64Url(toUtf8(JSON.stringify({ names, spkiHash, thumbprint, keyType })));
    },
    issue: (request, entropy = '') => issue(request, validityMs, entropy),
    buildCrl: (order) => toUtf8(JSON.stringify(order)),
  };
}

export const SEALING_KEY: Uint8Array = new Uint8Array(32).fill(9);

const PRIMITIVES: Primitives = {
  sha256: fakeSha256,
  hmac: (hash, key, data) => {
    const tag = keyedDigest(key, data, SALT.mac + hash.length + hash.charCodeAt(3));
    return hash === 'sha256' ? tag : stretch(tag, hash === 'sha384' ? 48 : 64);
  },
  seal: (context, content) => seal(SEALING_KEY, context, content),
  unseal: (context, sealed) => unseal(SEALING_KEY, context, sealed),
  readKey,
  verify: (alg, jwk, message, signature) => {
    return alg === 'ES256' && isEqual(signature, signatureOf(jwk['x'] ?? '', message));
  },
  readCsr: (der) => readPlain(der, 'names') as Reading<CsrInfo>,
  readCertificate: (der) => readPlain(der, 'serial') as Reading<CertificateInfo>,
  readAttestation: readToken,
};

/** A simulated device attestation: the device's name, its key and the challenge. */
export interface DeviceToken {
  readonly device: string;
  readonly spkiHash: string;
  readonly keyAuthorization: string;
}

/** An attestation object, base64url. */
export function encodeToken(token: DeviceToken): string {
  return toBase64Url(toUtf8(JSON.stringify(token)));
}

/** Simulated devices are honest, so only the device name and the challenge are checked. */
export function readToken(question: AttestationQuestion): Reading<AttestedKey> {
  const reading = readPlain(question.object, 'device');
  if (!reading.ok) return reading;
  const { device, spkiHash, keyAuthorization } = reading.value as DeviceToken;
  if (device !== question.identifier.value) return bad('it is of another device');
  if (keyAuthorization !== question.keyAuthorization) return bad('it is for another challenge');
  return { ok: true, value: { format: 'step', spkiHash } };
}

/** A tag over the context and content, then the content masked with a hash of the tag. */
function seal(key: Uint8Array, context: string, content: Uint8Array): Uint8Array {
  const tag = keyedDigest(key, `${context} ${toHex(content)}`, SALT.seal);
  const sealed = new Uint8Array(TAG + content.length);
  sealed.set(tag);
  sealed.set(masked(key, tag, content), TAG);
  return sealed;
}

function unseal(key: Uint8Array, context: string, sealed: Uint8Array): Uint8Array | undefined {
  const tag = sealed.slice(0, TAG);
  const content = masked(key, tag, sealed.subarray(TAG));
  return isEqual(seal(key, context, content), sealed) ? content : undefined;
}

function masked(key: Uint8Array, tag: Uint8Array, content: Uint8Array): Uint8Array {
  const mask = keyedDigest(key, tag, SALT.mask);
  return content.map((byte, i) => byte ^ mask[i % mask.length]! ^ ((i >> 5) & 0xff));
}

function newKey(name: string, keyType = 'ec:P-256'): SimKey {
  const x = toBase64Url(digestOf(name, SALT.secret));
  const y = toBase64Url(digestOf(x, SALT.secret));
  const jwk: Jwk = { crv: 'P-256', kty: 'EC', x, y };
  const { thumbprint, spkiHash } = keyInfo(jwk);
  const sign = (message: string): Uint8Array => signatureOf(x, message);
  return { alg: 'ES256', jwk, thumbprint, spkiHash, keyType, sign };
}

/** Accepts an EC key whose `y` is derived from `x`, which stands in for the on-curve check. */
function readKey(input: unknown): Reading<KeyInfo> {
  if (typeof input !== 'object' || input === null) return bad('the key is not an object');
  const { kty, crv, x, y } = input as { readonly [member: string]: unknown };
  if (kty !== 'EC' || crv !== 'P-256' || typeof x !== 'string') return bad('no such kind of key');
  if (y !== toBase64Url(digestOf(x, SALT.secret))) return bad('the key is not a point on P-256');
  return { ok: true, value: keyInfo({ crv, kty, x, y }) };
}

function keyInfo(jwk: Jwk): KeyInfo {
  const text = JSON.stringify(jwk);
  const thumbprint = toBase64Url(fakeSha256(text));
  return { thumbprint, spkiHash: toBase64Url(digestOf(text, SALT.spki)), jwk };
}

/** 64 bytes, like an ES256 signature. */
function signatureOf(x: string, message: string): Uint8Array {
  return stretch(keyedDigest(toUtf8(x), message, SALT.signature), 64);
}

function issue(request: IssueRequest, validityMs: number, signature: string): IssueResult {
  const reading = readPlain(fromBase64Url(request.csr) ?? new Uint8Array(0), 'names');
  if (!reading.ok) return { ok: false, problem: 'badCSR', detail: reading.reason };
  const { spkiHash } = reading.value as CsrInfo;
  // Each new key of a CA gives other serial numbers.
  const [, key = ''] = request.ca.split('.');
  const bytes = digestOf(`${key}${request.order} ${request.csr}`, SALT.serial).slice(0, 16);
  // Avoid a leading zero byte, which a DER INTEGER would drop.
  bytes[0]! |= 1;
  const serial = toHex(bytes);
  const { ca, order, identifiers, notBeforeMs, terms } = request;
  const notAfterMs = request.notAfterMs ?? notBeforeMs + (terms?.validityMs ?? validityMs);
  const leaf = { serial, spkiHash, ca, order, identifiers, notBeforeMs, notAfterMs, terms };
  const der = toBase64(toUtf8(JSON.stringify({ ...leaf, signature })));
  return { ok: true, certificate: { serial, der, notBeforeMs, notAfterMs, spkiHash } };
}

/** What the certificates of two signers for one order have in common. */
export function withoutSignature(der: Uint8Array): string {
  return String.fromCharCode(...der).replace(/"signature":"[^"]*"/, '');
}

function readPlain(der: Uint8Array, member: string): Reading<unknown> {
  const value = parseJson(fromUtf8(der) ?? '');
  return isJsonObject(value) && member in value ? { ok: true, value } : bad('this cannot be read');
}

function stretch(tag: Uint8Array, length: number): Uint8Array {
  const long = new Uint8Array(length);
  for (let i = 0; i < length; i++) long[i] = tag[i % tag.length]! ^ (i >> 5);
  return long;
}

function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
