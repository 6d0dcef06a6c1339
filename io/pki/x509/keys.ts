// Signing keys in memory: generation, reading PEM and writing PKCS#8.
// Invariant: the key object is created once, so signing needs no parsing. RSA, Ed25519 and ML-DSA
// signatures are deterministic.

import {
  createHmac,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
} from 'node:crypto';
import { orUndefined } from '../../../core/lib/errors.ts';
import type { Reading } from '../../../core/lib/json.ts';
import { signMlDsa } from '../crypto/ml-dsa.ts';
import { fromPem, type PemBlock, toPem } from '../pem.ts';
import { KEY_TYPES, type KeyType } from './key-type.ts';
import {
  isMlDsa,
  type MlDsaKey,
  mlDsaKeyOfSeed,
  readMlDsaKey,
  writeMlDsaKey,
} from './ml-dsa-key.ts';
import { encodeSpki, type PublicKey, readPublicKey } from './public-key.ts';
import { attempt, refuse, unwrapOrRefuse } from './refusal.ts';
import { readSignatureAlgorithm, signatureAlgorithmOf } from './signature-algorithm.ts';
import { type Signer, type Verifier, verifierOf } from './signer.ts';

export type CaKeyType = KeyType;

/** A signer whose private key is in this process. */
export interface CaKey extends Signer {
  /** PKCS#8. */
  toPem(): string;
  /** The private key in a canonical form, independent of how it was stored. */
  secretBytes(): Uint8Array;
}

/** Bytes from the operating system's generator. */
export type RandomBytes = (length: number) => Uint8Array;

/** Generates a key. RSA takes a second or two. */
export function generateCaKey(type: CaKeyType, random: RandomBytes): CaKey {
  if (isMlDsa(type)) return mlDsaCaKey(mlDsaKeyOfSeed(type, random(32)));
  const [family, size] = type.split(':') as [string, string | undefined];
  if (family === 'ec')
    return nodeCaKey(generateKeyPairSync('ec', { namedCurve: size! }).privateKey);
  if (family === 'ed25519') return nodeCaKey(generateKeyPairSync('ed25519').privateKey);
  return nodeCaKey(generateKeyPairSync('rsa', { modulusLength: Number(size) }).privateKey);
}

/** Reads the first private key in unencrypted PEM. Error reasons follow "key_file …: ". */
export function readCaKey(pem: string): Reading<CaKey> {
  return attempt('the private key', () => {
    const block = fromPem(pem).find(({ label }) => label.endsWith('PRIVATE KEY'));
    if (block === undefined) refuse('no "PRIVATE KEY" PEM block found');
    const mlDsa = block.label === 'PRIVATE KEY' ? readMlDsaKey(block.der) : undefined;
    return mlDsa === undefined ? nodeCaKey(importPrivateKey(block)) : mlDsaCaKey(mlDsa);
  });
}

/** The public key of an unencrypted key in PEM, even if Akamu cannot sign with its type. */
export function spkiOfPrivateKey(pem: string): Uint8Array | undefined {
  return orUndefined(() => createPublicKey(pem).export({ type: 'spki', format: 'der' }));
}

export function isInMemory(key: Signer): key is CaKey {
  return 'toPem' in key;
}

/** Throws X509Refusal if a CA cannot have this public key. */
export function caVerifier(key: KeyObject): Verifier {
  const type = typeOf(key);
  const spki = key.export({ type: 'spki', format: 'der' });
  return verifierOf(type, unwrapOrRefuse(readPublicKey(new Uint8Array(spki))));
}

function nodeCaKey(privateKey: KeyObject): CaKey {
  const { type, publicKey } = caVerifier(createPublicKey(privateKey));
  const hash = readSignatureAlgorithm(signatureAlgorithmOf(publicKey.kind).der, 'it').hash;
  return caKey(type, publicKey, {
    sign: (message) => sign(hash, message, privateKey),
    toPem: () => privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
    secretBytes: () => secretBytesOf(privateKey),
  });
}

/** Uses the deterministic variant of FIPS 204 signing, without extra entropy. */
function mlDsaCaKey(key: MlDsaKey): CaKey {
  const publicKey = unwrapOrRefuse(readPublicKey(encodeSpki(key.kind, key.publicKey)));
  return caKey(key.kind, publicKey, {
    sign: (message) => signMlDsa(key.kind, key.expanded, message),
    toPem: () => toPem('PRIVATE KEY', writeMlDsaKey(key)),
    secretBytes: () => key.expanded,
  });
}

function caKey(
  type: CaKeyType,
  publicKey: PublicKey,
  secret: Pick<CaKey, 'sign' | 'toPem' | 'secretBytes'>,
): CaKey {
  return {
    ...verifierOf(type, publicKey),
    ...secret,
    // Signing takes a fraction of a millisecond, less than handing it to a thread would.
    signAsync: async (message) => secret.sign(message),
    // HKDF-Extract (RFC 5869).
    seed: () => createHmac('sha256', 'akamu ca key v1').update(secret.secretBytes()).digest(),
  };
}

function importPrivateKey(block: PemBlock): KeyObject {
  const key = orUndefined(() => createPrivateKey(toPem(block.label, block.der)));
  return key ?? refuse(`its PEM block "${block.label}" does not contain a valid private key`);
}

function typeOf(key: KeyObject): CaKeyType {
  const { namedCurve, modulusLength } = key.asymmetricKeyDetails ?? {};
  const curves: { readonly [name: string]: string } = {
    prime256v1: 'P-256',
    secp384r1: 'P-384',
    secp521r1: 'P-521',
  };
  const names: { readonly [family: string]: string } = {
    ec: `ec:${curves[namedCurve ?? ''] ?? namedCurve}`,
    rsa: `rsa:${modulusLength}`,
  };
  const name = names[key.asymmetricKeyType ?? ''] ?? String(key.asymmetricKeyType);
  const type = KEY_TYPES.find((candidate) => candidate === name);
  return (
    type ??
    refuse({
      problem: `a CA key cannot be of type ${name}`,
      fix: `use one of ${KEY_TYPES.join(', ')}`,
    })
  );
}

/** EC: the scalar; Ed25519: the seed; RSA: PKCS#1. */
function secretBytesOf(key: KeyObject): Uint8Array {
  if (key.asymmetricKeyType === 'rsa') return key.export({ type: 'pkcs1', format: 'der' });
  return Buffer.from(key.export({ format: 'jwk' }).d!, 'base64url');
}
