import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { CaDetails } from '../queries.ts';
import { exposedKeysText, refuseExposedSuccessor } from './exposed-keys.ts';

const certificate = (serial: string) => ({ serial, role: 'intermediate', notAfterMs: 100 });

/** A CA whose current key is 01, and whose next key 02 is from before the last rekey. */
function caWith(next: object = {}): CaDetails {
  const otherKeys = [
    { state: 'next', predatesRekey: true, certificate: certificate('02'), ...next },
  ];
  const ca: object = { id: 'default', isDefault: true, chain: [certificate('01')], otherKeys };
  return ca as CaDetails;
}

test('a revocation does not hand issuance to a key that a stolen node may have', () => {
  assert.throws(() => refuseExposedSuccessor(caWith(), ['01']), /nothing was revoked/);
  refuseExposedSuccessor(caWith(), ['02']);
  for (const next of [{ predatesRekey: false }, { isRevoked: true }, { state: 'previous' }])
    refuseExposedSuccessor(caWith(next), ['01']);
});

test('such a key is listed until it is revoked or has expired', () => {
  assert.match(exposedKeysText(caWith(), 99), '--revoke 02');
  assert.is(exposedKeysText(caWith(), 100), '');
  assert.is(exposedKeysText(caWith(), 99, ['02']), '');
  assert.is(exposedKeysText(caWith({ isRevoked: true }), 99), '');
});

test.run();
