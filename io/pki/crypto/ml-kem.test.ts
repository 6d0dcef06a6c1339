// The ML-KEM of Node.js and of noble interoperate.

import { ml_kem768 } from '@noble/post-quantum/ml-kem.js';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Kem, mlKem768 } from './ml-kem.ts';

const KEMS: readonly Kem[] = [ml_kem768, mlKem768];
const PAIRS = KEMS.flatMap((ours) => KEMS.map((theirs) => [ours, theirs] as const));
const SEEDS = [0, 7, 255].map((byte) => new Uint8Array(64).fill(byte));

test('FIPS 203 §7.2: a public key with a coefficient that is too large is refused', () => {
  const wrong = new Uint8Array(1184).fill(255);
  for (const kem of KEMS) assert.throws(() => kem.encapsulate(wrong));
});

test('FIPS 203 §6.3: a ciphertext that was changed gives the same wrong secret in both implementations', () => {
  for (const seed of SEEDS) {
    const { cipherText, sharedSecret } = mlKem768.encapsulate(mlKem768.keygen(seed).publicKey);
    const changed = Uint8Array.from(cipherText, (byte, index) => byte ^ Number(index === 500));
    const [first, ...others] = KEMS.map((kem) => {
      return Buffer.from(kem.decapsulate(changed, kem.keygen(seed).secretKey)).toString('hex');
    });
    assert.is.not(first, Buffer.from(sharedSecret).toString('hex'));
    for (const other of others) assert.is(other, first);
  }
});

test("both implementations derive the same key from a seed, and decapsulate each other's output", () => {
  for (const [ours, theirs] of PAIRS) {
    for (const seed of SEEDS) {
      const { publicKey, secretKey } = ours.keygen(seed);
      assert.equal(theirs.keygen(seed).publicKey, publicKey);
      const { cipherText, sharedSecret } = theirs.encapsulate(publicKey);
      assert.is(cipherText.length, 1088);
      const opened = ours.decapsulate(cipherText, secretKey);
      assert.equal(new Uint8Array(opened), new Uint8Array(sharedSecret));
    }
  }
});

test('a key is unaffected by later changes to its source buffer', () => {
  for (const kem of KEMS) {
    const seed = new Uint8Array(64);
    const { publicKey, secretKey } = kem.keygen(seed);
    seed.fill(1);
    const { cipherText, sharedSecret } = kem.encapsulate(publicKey);
    const opened = kem.decapsulate(cipherText, secretKey);
    assert.equal(new Uint8Array(opened), new Uint8Array(sharedSecret));
  }
});

test.run();
