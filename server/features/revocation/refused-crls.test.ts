// What happens when a token does not sign a CRL.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SignatureRefused, SignerUnavailable } from '../../../io/pki/x509/signer.ts';
import { codesOf } from '../../testing/checks.ts';
import { CRL_CHECK, RefusedCrls } from './refused-crls.ts';

test('a refused CRL is retried as in an outage, and is an error until one is signed', async () => {
  const refusedCrls = new RefusedCrls();
  const after = async (signing: Promise<string>) => {
    return [
      await refusedCrls.track('lab', signing),
      ...(await codesOf([CRL_CHECK], { refusedCrls })),
    ];
  };
  assert.equal(await after(Promise.reject(new SignerUnavailable('down'))), ['unavailable']);
  assert.equal(await after(Promise.reject(new SignatureRefused('too long'))), [
    'unavailable',
    'crl-refused',
  ]);
  assert.equal(await after(Promise.resolve('signed')), ['signed']);
});

test.run();
