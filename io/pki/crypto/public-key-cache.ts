// Caches imported OpenSSL public keys by JWK. Importing a key costs as much as verifying a
// signature, and an account signs many requests.
// Invariant: the cache is bounded, and an entry depends only on its JWK, so eviction costs only
// time. Never here: ML-DSA keys (ml-dsa.ts), private keys.

import { createPublicKey, type KeyObject } from 'node:crypto';
import { orUndefined } from '../../../core/lib/errors.ts';
import type { Jwk } from '../../../core/lib/jws-algorithm.ts';

/** The capacity, at about 2 KiB per key. Two generations of half this size approximate LRU. */
const CACHED_KEYS = 8192;

export class PublicKeyCache {
  readonly #half: number;
  #young = new Map<string, KeyObject>();
  #old = new Map<string, KeyObject>();

  constructor(limit: number = CACHED_KEYS) {
    this.#half = limit / 2;
  }

  get size(): number {
    return this.#young.size + this.#old.size;
  }

  /** The key, or undefined when OpenSSL refuses it (a point that is not on its curve). */
  get(jwk: Jwk): KeyObject | undefined {
    const text = keyText(jwk);
    const young = this.#young.get(text);
    if (young !== undefined) return young;
    const key = this.#old.get(text) ?? importKey(jwk);
    if (key !== undefined) this.#insert(text, key);
    return key;
  }

  #insert(text: string, key: KeyObject): void {
    this.#old.delete(text);
    if (this.#young.size >= this.#half) {
      this.#old = this.#young;
      this.#young = new Map();
    }
    this.#young.set(text, key);
  }
}

/** Base64url and curve names have no space, so the parts cannot run into each other. */
function keyText({ kty, crv, x, y, n, e }: Jwk): string {
  return kty === 'RSA' ? `${n} ${e}` : `${crv} ${x} ${y}`;
}

function importKey(jwk: Jwk): KeyObject | undefined {
  return orUndefined(() => createPublicKey({ key: { ...jwk }, format: 'jwk' }));
}
