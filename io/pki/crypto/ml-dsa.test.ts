// Node.js and noble agree on every ML-DSA signature.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ML_DSA_KINDS, mlDsa, signMlDsa, verifyMlDsa } from './ml-dsa.ts';

const verifyByNoble: typeof verifyMlDsa = (kind, publicKey, data, signature) =>
  mlDsa(kind).verify(signature, data, publicKey);
const VERIFIERS = [verifyMlDsa, verifyByNoble];
const DATA = new TextEncoder().encode('hello');

for (const kind of ML_DSA_KINDS) {
  const { publicKey, secretKey } = mlDsa(kind).keygen(new Uint8Array(32).fill(3));
  const signature = mlDsa(kind).sign(DATA, secretKey, { extraEntropy: false });

  test(`FIPS 204 §6.2: external hashing gives the same ${kind} signature`, () => {
    assert.equal(signMlDsa(kind, secretKey, DATA), signature);
  });

  test(`FIPS 204 §5.3: ${kind} signatures that were changed anywhere are refused`, () => {
    const last = signature.length - 1;
    for (const at of [0, 100, last >> 1, last - 90, last]) {
      const changed = signature.slice();
      changed[at]! ^= 1;
      for (const verify of VERIFIERS) assert.not(verify(kind, publicKey, DATA, changed), `${at}`);
    }
    for (const verify of VERIFIERS) {
      assert.not(verify(kind, publicKey, DATA.subarray(1), signature));
      assert.not(verify(kind, publicKey.slice().fill(0), DATA, signature));
    }
  });

  test(`a ${kind} signature of another length is refused`, () => {
    for (const other of [
      signature.subarray(1),
      new Uint8Array(),
      Buffer.concat([signature, DATA]),
    ]) {
      assert.not(verifyMlDsa(kind, publicKey, DATA, other));
    }
  });

  test(`every implementation verifies a ${kind} signature`, () => {
    for (const verify of VERIFIERS) assert.ok(verify(kind, publicKey, DATA, signature));
  });
}

test.run();
