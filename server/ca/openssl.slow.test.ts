// Uses openssl to check CAs with large RSA keys, which take seconds to generate.

import { test } from 'uvu';
import { skip } from '../../core/testing/skip.ts';
import { NO_OPENSSL } from '../../tools/rig/requirements.ts';
import { interoperates } from './testing/openssl.ts';

if (NO_OPENSSL === undefined) {
  for (const type of ['rsa:3072', 'rsa:4096'] as const) {
    test(`openssl accepts chain, leaf and CRL of a CA with an ${type} key`, () =>
      interoperates(type));
  }
} else skip(test, 'checking large RSA CAs with OpenSSL', NO_OPENSSL);

test.run();
