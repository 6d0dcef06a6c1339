// Parses SubjectPublicKeyInfo (RFC 5280 §4.1.2.7) and decides which keys are allowed for
// certificates and accounts (CA/Browser Forum BR 6.1.1.3, 6.1.5, 6.1.6).
// Invariant: a PublicKey is strict DER, of a supported kind, usable for verification, on its curve,
// and neither weak nor published.

import { createPublicKey, hash, type KeyObject } from 'node:crypto';
import { toBase64Url, toHex } from '../../../core/lib/bytes.ts';
import { orUndefined } from '../../../core/lib/errors.ts';
import type { Explanation } from '../../../core/lib/explanation.ts';
import type { Reading } from '../../../core/lib/json.ts';
import { noble } from '../crypto/noble.ts';
import { bitString, nullValue, sequence, TAG } from '../der.ts';
import { readBitString, readObjectIdentifier, readSequence, readUnsigned } from '../der-reader.ts';
import type { KeyType } from './key-type.ts';
import { findPublishedKey } from './known-keys.ts';
import { encodedOid, OID, type OidName } from './oids.ts';
import { attempt, refuse } from './refusal.ts';
import { rsaWeakness } from './rsa-strength.ts';

/** A key type without the size of an RSA key. */
export type KeyKind = 'rsa' | Exclude<KeyType, `rsa:${string}`>;

export interface PublicKey {
  readonly kind: KeyKind;
  /** The DER it was read from. */
  readonly spki: Uint8Array;
  /** SHA-256 of `spki`, as unpadded base64url. */
  readonly spkiHash: string;
  /** Content of the subjectPublicKey BIT STRING. */
  readonly bits: Uint8Array;
  /** For node:crypto; undefined for ML-DSA, which io/pki/crypto/ml-dsa.ts verifies. */
  readonly keyObject: KeyObject | undefined;
}

interface KindRow {
  readonly kind: KeyKind;
  /** The exact DER AlgorithmIdentifier of this kind. */
  readonly algorithm: Uint8Array;
  /** The length of `bits` in bytes, which varies for RSA. */
  readonly length: number;
}

const KINDS: readonly KindRow[] = [
  { kind: 'ec:P-256', algorithm: algorithm('ecPublicKey', encodedOid('p256')), length: 65 },
  { kind: 'ec:P-384', algorithm: algorithm('ecPublicKey', encodedOid('p384')), length: 97 },
  { kind: 'ec:P-521', algorithm: algorithm('ecPublicKey', encodedOid('p521')), length: 133 },
  { kind: 'rsa', algorithm: algorithm('rsaEncryption', nullValue()), length: 0 },
  { kind: 'ed25519', algorithm: algorithm('ed25519'), length: 32 },
  { kind: 'ml-dsa-44', algorithm: algorithm('mlDsa44'), length: 1312 },
  { kind: 'ml-dsa-65', algorithm: algorithm('mlDsa65'), length: 1952 },
  { kind: 'ml-dsa-87', algorithm: algorithm('mlDsa87'), length: 2592 },
];
const KIND_BY_ALGORITHM: ReadonlyMap<string, KindRow> = new Map(
  KINDS.map((row) => [toHex(row.algorithm), row]),
);

const SUPPORTED =
  'use EC P-256, P-384 or P-521, RSA (2048 to 8192 bits), Ed25519, or ML-DSA-44, -65 or -87';

/** Parses and validates a DER SubjectPublicKeyInfo. Error reasons are whole sentences. */
export function readPublicKey(spki: Uint8Array): Reading<PublicKey> {
  return attempt('the public key', () => parsePublicKey(spki));
}

/** A key's type as written in the configuration, with the size for RSA: `rsa:2048`. */
export function keyTypeOf({ kind, keyObject }: Pick<PublicKey, 'kind' | 'keyObject'>): string {
  return kind === 'rsa' ? `rsa:${keyObject?.asymmetricKeyDetails?.modulusLength}` : kind;
}

/** The kind of key an AlgorithmIdentifier belongs to, if any. */
export function kindOfAlgorithm(algorithmDer: Uint8Array): KeyKind | undefined {
  return KIND_BY_ALGORITHM.get(toHex(algorithmDer))?.kind;
}

export function keyAlgorithm(kind: KeyKind): Uint8Array {
  return KINDS.find((row) => row.kind === kind)!.algorithm;
}

export function keyLength(kind: KeyKind): number {
  return KINDS.find((row) => row.kind === kind)!.length;
}

export function encodeSpki(kind: KeyKind, bits: Uint8Array): Uint8Array {
  return sequence(keyAlgorithm(kind), bitString(bits));
}

/** Whether this is a canonically encoded curve point that does not have small order. */
export function isValidEd25519(bytes: Uint8Array): boolean {
  const { ed25519 } = noble('curves/ed25519');
  return orUndefined(() => ed25519.Point.fromBytes(bytes, false).isSmallOrder()) === false;
}

function parsePublicKey(spki: Uint8Array): PublicKey {
  const fields = readSequence(spki, 'it');
  const algorithmDer = fields.next(TAG.sequence, 'its algorithm').bytes;
  const bits = readBitString(fields.next(TAG.bitString, 'its key bits'), 'the key');
  fields.end();
  const row = KIND_BY_ALGORITHM.get(toHex(algorithmDer));
  if (row === undefined) refuse(whyUnsupported(algorithmDer));
  const spkiHash = hash('sha256', spki, 'base64url');
  const source = findPublishedKey(spkiHash);
  if (source !== undefined) refuseKey(`this key's private key is published in ${source}`);
  return { kind: row.kind, spki, spkiHash, bits, keyObject: checkedKey(row, spki, bits) };
}

/** A key can be RSA or P-256 to its owner, and still have an encoding that TLS clients reject. */
function whyUnsupported(algorithmDer: Uint8Array): Explanation {
  const what = 'its algorithm';
  const fields = readSequence(algorithmDer, what);
  const oid = readObjectIdentifier(fields.next(TAG.objectIdentifier, what), what);
  if (oid === OID.rsaPss) {
    return {
      problem: 'keys that are restricted to RSA-PSS are not supported',
      fix: 'generate a plain RSA key',
    };
  }
  if (oid === OID.rsaEncryption) {
    return {
      problem: 'RSA keys whose parameters are not NULL are not supported',
      fix: 're-encode the key with openssl pkey',
    };
  }
  if (oid !== OID.ecPublicKey)
    return { problem: "the key's algorithm is not supported", fix: SUPPORTED };
  const curve = fields.optional(TAG.objectIdentifier, what);
  return curve === undefined
    ? {
        problem: 'EC keys with explicit curve parameters are not supported',
        fix: 'convert the key with openssl ec -param_enc named_curve',
      }
    : {
        problem: `the key's curve (${readObjectIdentifier(curve, what)}) is not supported`,
        fix: 'use P-256, P-384 or P-521',
      };
}

function checkedKey(row: KindRow, spki: Uint8Array, bits: Uint8Array): KeyObject | undefined {
  if (row.kind === 'rsa') return checkedRsaKey(spki, bits);
  if (row.kind.startsWith('ec:')) return checkedEcKey(row, bits);
  if (bits.length !== row.length) {
    refuse(`the ${row.kind} key is ${bits.length} bytes, expected ${row.length}`);
  }
  if (row.kind !== 'ed25519') return undefined;
  if (!isValidEd25519(bits)) {
    refuseKey(
      'the Ed25519 key is not a usable point (off the curve, not canonical, or of small order)',
    );
  }
  return importSpki(spki);
}

/** Importing as a JWK checks that the point is on the curve, and costs less than as DER. */
function checkedEcKey(row: KindRow, bits: Uint8Array): KeyObject {
  if (bits[0] !== 4 || bits.length !== row.length) {
    refuse({
      problem: `the ${row.kind} key is not an uncompressed point of ${row.length} bytes`,
      fix: 'export it without point compression',
    });
  }
  const middle = (row.length + 1) / 2;
  const x = toBase64Url(bits.subarray(1, middle));
  const y = toBase64Url(bits.subarray(middle));
  const key = { kty: 'EC', crv: row.kind.slice(3), x, y };
  const imported = orUndefined(() => createPublicKey({ key, format: 'jwk' }));
  return imported ?? refuseKey(`the ${row.kind} key is not a point on the curve`);
}

function checkedRsaKey(spki: Uint8Array, bits: Uint8Array): KeyObject {
  const fields = readSequence(bits, 'the RSA key');
  const modulus = readUnsigned(fields.next(TAG.integer, 'the modulus'), 'the modulus');
  const exponent = readUnsigned(fields.next(TAG.integer, 'the exponent'), 'the exponent');
  fields.end();
  const size = modulus.length * 8 - Math.clz32(modulus[0]!) + 24;
  if (size < 2048 || size > 8192 || size % 8 !== 0) {
    refuse({ problem: `the RSA key has ${size} bits`, fix: 'use 2048 to 8192, a multiple of 8' });
  }
  const value = BigInt(`0x${toHex(exponent)}`);
  if (value < 65_537n || value % 2n === 0n || exponent.length > 32) {
    refuse({
      problem: 'the RSA exponent is not an odd number from 65537 to 2^256',
      fix: 'use 65537',
    });
  }
  const weakness = rsaWeakness(BigInt(`0x${toHex(modulus)}`));
  if (weakness !== undefined) refuseKey(`the RSA key is weak: it ${weakness}`);
  return importSpki(spki);
}

/** The key is already validated, but an OpenSSL error still must not crash the node. */
function importSpki(spki: Uint8Array): KeyObject {
  const input = { key: Buffer.from(spki), format: 'der', type: 'spki' } as const;
  return orUndefined(() => createPublicKey(input)) ?? refuseKey('the key cannot be used');
}

function refuseKey(problem: string): never {
  return refuse({ problem, fix: 'generate a new key' });
}

function algorithm(name: OidName, ...parameters: readonly Uint8Array[]): Uint8Array {
  return sequence(encodedOid(name), ...parameters);
}
