// ML-DSA private keys in PKCS#8 (RFC 9881 §6). Reads the `seed`, `expandedKey` and `both` forms.
// Writes the seed form, or the expanded form if the seed is unknown.
// Invariant: when both are present, the seed and the expanded key must match (RFC 9881 §8.2).

import { equalBytes } from '../../../core/lib/bytes.ts';
import { ML_DSA_KINDS, type MlDsaKind, mlDsa } from '../crypto/ml-dsa.ts';
import { contextTag, encode, integer, octetString, sequence, TAG } from '../der.ts';
import { DerReader, readSequence } from '../der-reader.ts';
import { keyAlgorithm, kindOfAlgorithm } from './public-key.ts';
import { refuse } from './refusal.ts';

const SEED_LENGTH = 32;

export interface MlDsaKey {
  readonly kind: MlDsaKind;
  /** Undefined if only the expanded key is known, since the seed cannot be recovered from it. */
  readonly seed: Uint8Array | undefined;
  readonly expanded: Uint8Array;
  readonly publicKey: Uint8Array;
}

/** The key pair of a 32-byte seed. */
export function mlDsaKeyOfSeed(kind: MlDsaKind, seed: Uint8Array): MlDsaKey {
  const { secretKey, publicKey } = mlDsa(kind).keygen(seed);
  return { kind, seed, expanded: secretKey, publicKey };
}

/**
 * Reads PKCS#8 DER; undefined when it holds a key that is not ML-DSA. Throws X509Refusal, DerError.
 */
export function readMlDsaKey(pkcs8: Uint8Array): MlDsaKey | undefined {
  const what = 'the private key';
  const fields = readSequence(pkcs8, what);
  fields.next(TAG.integer, 'the version');
  const kind = kindOfAlgorithm(fields.next(TAG.sequence, 'the algorithm').bytes);
  if (kind === undefined || !isMlDsa(kind)) return undefined;
  return readChoice(kind, fields.next(TAG.octetString, what).content);
}

/** PKCS#8 DER of a key. */
export function writeMlDsaKey(key: MlDsaKey): Uint8Array {
  const choice =
    key.seed === undefined
      ? octetString(key.expanded)
      : encode(contextTag(0, 'primitive'), key.seed);
  return sequence(integer(0), keyAlgorithm(key.kind), octetString(choice));
}

export function isMlDsa(kind: string): kind is MlDsaKind {
  return ML_DSA_KINDS.some((each) => each === kind);
}

/** CHOICE { seed [0], expandedKey OCTET STRING, both SEQUENCE { seed, expandedKey } }. */
function readChoice(kind: MlDsaKind, der: Uint8Array): MlDsaKey {
  const choice = new DerReader(der, 'the private key');
  const seed = choice.optional(contextTag(0, 'primitive'), 'the seed');
  const both = choice.optional(TAG.sequence, 'both');
  if (seed !== undefined) {
    choice.end();
    return keyOfSeed(kind, seed.content);
  }
  if (both === undefined) {
    const expanded = choice.next(TAG.octetString, 'the expanded key').content;
    choice.end();
    return keyOfExpanded(kind, expanded);
  }
  choice.end();
  const pair = new DerReader(both.content, 'both');
  const key = keyOfSeed(kind, pair.next(TAG.octetString, 'the seed').content);
  const expanded = pair.next(TAG.octetString, 'the expanded key').content;
  pair.end();
  if (!equalBytes(key.expanded, expanded)) {
    refuse('its seed and expanded key do not match');
  }
  return key;
}

function keyOfSeed(kind: MlDsaKind, seed: Uint8Array): MlDsaKey {
  if (seed.length !== SEED_LENGTH) refuse(`its ML-DSA seed is ${seed.length} bytes, not 32`);
  return mlDsaKeyOfSeed(kind, seed.slice());
}

function keyOfExpanded(kind: MlDsaKind, expanded: Uint8Array): MlDsaKey {
  const wanted = mlDsa(kind).lengths.secretKey;
  if (expanded.length !== wanted) {
    refuse(`its expanded ML-DSA key is ${expanded.length} bytes, not ${wanted}`);
  }
  const own = expanded.slice();
  return { kind, seed: undefined, expanded: own, publicKey: mlDsa(kind).getPublicKey(own) };
}
