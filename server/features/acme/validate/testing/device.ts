// Test devices and vendors: throwaway CAs, and attestation objects as Apple's and smallstep's
// clients send them. Invariant: everything is valid unless a test overrides it.

import { generateKeyPairSync, hash, type KeyObject, sign } from 'node:crypto';
import { toUtf8 } from '../../../../../core/lib/bytes.ts';
import {
  bitString,
  boolean,
  characterString,
  explicit,
  integer,
  objectIdentifier,
  octetString,
  sequence,
  setOf,
  TAG,
  time,
} from '../../../../../io/pki/der.ts';
import type { CborValue } from '../cbor-reader.ts';

export interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

/** A certificate, and the key it is for. */
export interface Holder extends KeyPair {
  readonly name: string;
  readonly der: Uint8Array;
}

export interface Certifying {
  readonly name?: string;
  /** Contents by dotted object identifier. */
  readonly extensions?: ReadonlyMap<string, Uint8Array>;
  /** The path length limit, or undefined if it is not a CA. */
  readonly pathLength?: number;
  readonly notBeforeMs?: number;
  readonly notAfterMs?: number;
  readonly keys?: KeyPair;
}

export const NOW_MS: number = Date.UTC(2026, 11, 1);
const YEAR_MS = 365 * 86_400_000;
const ECDSA_WITH_SHA256 = sequence(objectIdentifier('1.2.840.10045.4.3.2'));

export function newKeys(curve = 'P-256'): KeyPair {
  return generateKeyPairSync('ec', { namedCurve: curve });
}

/** A self-signed CA. */
export function root(options: Certifying = {}): Holder {
  return certified(undefined, { name: 'Maker Root', pathLength: 5, ...options });
}

/** Certifies a new key, self-signed if there is no issuer. Issuers have P-256 keys. */
export function certified(issuer: Holder | undefined, options: Certifying = {}): Holder {
  const { name = 'Device', keys = newKeys(), extensions = new Map(), pathLength } = options;
  const { notBeforeMs = NOW_MS - 10 * YEAR_MS, notAfterMs = NOW_MS + 20 * YEAR_MS } = options;
  const constraints = pathLength === undefined ? [] : [boolean(true), integer(pathLength)];
  const all = [...extensions, ['2.5.29.19', sequence(...constraints)] as const];
  const signed = sequence(
    explicit(0, integer(2)),
    integer(BigInt(`0x${hash('sha256', name).slice(0, 16)}`)),
    ECDSA_WITH_SHA256,
    nameOf(issuer?.name ?? name),
    sequence(time(notBeforeMs), time(notAfterMs)),
    nameOf(name),
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    explicit(3, sequence(...all.map(([oid, value]) => extension(oid, value)))),
  );
  const signature = sign('sha256', signed, issuer?.privateKey ?? keys.privateKey);
  return { ...keys, name, der: sequence(signed, ECDSA_WITH_SHA256, bitString(signature)) };
}

/** The device attributes in a YubiKey's certificate. */
export function yubikey(serial: number | bigint): ReadonlyMap<string, Uint8Array> {
  return new Map([['1.3.6.1.4.1.41482.3.7', integer(serial)]]);
}

/** The device attributes that Apple certifies, with the freshness code for a token. */
export function apple(
  serial: string,
  udid: string,
  token: string,
): ReadonlyMap<string, Uint8Array> {
  return new Map([
    ['1.2.840.113635.100.8.9.1', toUtf8(serial)],
    ['1.2.840.113635.100.8.9.2', toUtf8(udid)],
    ['1.2.840.113635.100.8.11.1', hash('sha256', token, 'buffer')],
  ]);
}

/** The attestation object of smallstep's client: `device` and its chain, without the root. */
export function stepObject(
  chain: readonly [Holder, ...Holder[]],
  keyAuthorization: string,
  /** COSE algorithm, and its hash. */
  [alg, digest]: readonly [number, string | null] = [-7, 'sha256'],
): Uint8Array {
  const signature = sign(digest, toUtf8(keyAuthorization), chain[0].privateKey);
  return attestation('step', {
    alg,
    sig: encodeCbor(signature),
    x5c: chain.map(({ der }) => der),
  });
}

export function appleObject(chain: readonly Holder[]): Uint8Array {
  return attestation('apple', { x5c: chain.map(({ der }) => der) });
}

export function attestation(format: string, statement: Members): Uint8Array {
  return encodeCbor({ fmt: format, attStmt: statement });
}

interface Members {
  readonly [name: string]: Exclude<CborValue, ReadonlyMap<string, CborValue>> | Members;
}

/** The subset of RFC 8949 §3 that attestations use. */
export function encodeCbor(value: Members[string]): Uint8Array {
  if (value instanceof Uint8Array) return Buffer.concat([head(2, value.length), value]);
  if (typeof value === 'number') return value < 0 ? head(1, -1 - value) : head(0, value);
  if (typeof value === 'string')
    return Buffer.concat([head(3, toUtf8(value).length), toUtf8(value)]);
  if (Array.isArray(value)) return Buffer.concat([head(4, value.length), ...value.map(encodeCbor)]);
  if (typeof value !== 'object' || value === null) {
    return Uint8Array.of(value === null ? 0xf6 : value ? 0xf5 : 0xf4);
  }
  const members = Object.entries(value as Members);
  return Buffer.concat([head(5, members.length), ...members.flat().map(encodeCbor)]);
}

function head(major: number, argument: number): Uint8Array {
  const type = major << 5;
  if (argument < 24) return Uint8Array.of(type | argument);
  if (argument < 256) return Uint8Array.of(type | 24, argument);
  return Uint8Array.of(type | 25, argument >> 8, argument & 255);
}

function nameOf(commonName: string): Uint8Array {
  const value = characterString(TAG.utf8String, commonName);
  return sequence(setOf(sequence(objectIdentifier('2.5.4.3'), value)));
}

function extension(oid: string, value: Uint8Array): Uint8Array {
  return sequence(objectIdentifier(oid), octetString(value));
}
