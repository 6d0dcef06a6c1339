// The last moment at which a login link and a host proof are valid.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { FirstLogin } from './first-login.ts';
import { hostProof, isHostProof } from './host-proof.ts';

test('a login link lasts for an hour', () => {
  const first = new FirstLogin();
  const secret = first.open(1);
  assert.equal([first.isGood(secret, 3_600_000), first.isGood(secret, 3_600_001)], [true, false]);
});

test('a host proof is valid for a minute either way, and only for its own request', () => {
  const [key, request] = [new Uint8Array(32), { method: 'GET', target: '/a', body: '' }];
  const proof = hostProof(key, request, 100_000);
  const at = (nowMs: number): boolean => isHostProof(key, request, proof, nowMs);
  assert.equal([39_999, 40_000, 160_000, 160_001].map(at), [false, true, true, false]);
  for (const change of [{ method: 'PUT' }, { target: '/b' }, { body: '{}' }])
    assert.not.ok(isHostProof(key, { ...request, ...change }, proof, 100_000));
  assert.not.ok(isHostProof(key, request, proof.slice(0, -1), 100_000));
});

test.run();
