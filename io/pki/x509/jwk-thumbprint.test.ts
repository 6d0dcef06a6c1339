import { createPublicKey } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { createPrimitives } from '../crypto/primitives.ts';
import { readCertificate } from './certificate.ts';
import { readCsr } from './csr.ts';
import { thumbprintOf } from './jwk-thumbprint.ts';
import { KEY_TYPES } from './key-type.ts';
import { generateCaKey } from './keys.ts';

const random = (length: number): Uint8Array => new Uint8Array(length).fill(5);

test('RFC 7638 §3: a key has one thumbprint, in a certificate request and as an account key', () => {
  const { readKey } = createPrimitives({ readCsr, readCertificate });
  const types = KEY_TYPES.filter((type) => type !== 'rsa:3072' && type !== 'rsa:4096');
  for (const type of types) {
    const { publicKey } = generateCaKey(type, random);
    const { spki, bits } = publicKey;
    const jwk = type.startsWith('ml-dsa')
      ? { kty: 'AKP', alg: type.toUpperCase(), pub: toBase64Url(bits) }
      : createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' }).export({
          format: 'jwk',
        });
    const reading = readKey(jwk);
    assert.ok(reading.ok, reading.ok ? '' : reading.reason);
    assert.is(thumbprintOf(publicKey), reading.value.thumbprint, type);
  }
});

test.run();
