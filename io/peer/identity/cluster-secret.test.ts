import { createHmac, hkdfSync } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ClusterSecret } from './cluster-secret.ts';
import { makeNodeKeys, rotateKemKey } from './node-keys.ts';
import { openShare, sealShare } from './secret-share.ts';

const seed = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const FIRST = ClusterSecret.of(seed(1));

test("the first secret gives the keys that earlier releases derived from the CA's key", () => {
  const caKey = seed(7);
  const salt = 'akamu ca key v1';
  const secret = ClusterSecret.of(createHmac('sha256', salt).update(caKey).digest());
  for (const [purpose, label] of [
    ['membership', 'akamu cluster secret v1'],
    ['records', 'secrets in records'],
    ['issuing keys', 'issuing keys'],
    ['sessions', 'sessions of operators v1'],
    ['host', 'commands of this host v1'],
    ['digest', 'cluster state digest'],
    ['nonces', 'nonce tickets'],
    ['shared settings', 'shared settings'],
  ] as const) {
    assert.equal(secret.key(purpose), new Uint8Array(hkdfSync('sha256', caKey, salt, label, 32)));
  }
});

test('a rotation changes every key that grants access, and keeps the earlier ones to decrypt', () => {
  const next = FIRST.rotate(seed(2));
  for (const purpose of ['membership', 'records', 'issuing keys', 'sessions', 'host'] as const) {
    assert.not.equal(next.key(purpose), FIRST.key(purpose));
    assert.equal(next.keys(purpose), [next.key(purpose), FIRST.key(purpose)]);
  }
  assert.equal(next.key('digest'), FIRST.key('digest'));
  assert.ok(next.includes(FIRST.fingerprint) && !FIRST.includes(next.fingerprint));
});

test('concurrent rotations end in one secret, in whichever order they arrive', () => {
  const a = FIRST.rotate(seed(2));
  const b = FIRST.rotate(seed(3));
  assert.equal(a.merge(b).encode(), b.merge(a).encode());
  assert.is(a.merge(b).keys('records').length, 3);
  assert.is(a.merge(FIRST).fingerprint, a.fingerprint);
});

test('malformed data is not accepted as a secret', () => {
  const [rotation, first] = FIRST.rotate(seed(2)).encode() as readonly object[];
  for (const json of [
    null,
    [],
    [rotation],
    [first, first],
    [first, 1],
    [{ ...first, seed: 'AA' }],
  ]) {
    assert.is(ClusterSecret.decode(json), undefined, JSON.stringify(json));
  }
  assert.is(ClusterSecret.decode([first, rotation])?.generation, 1);
});

test('a share opens only on its node, even after that node has rotated its KEM key', () => {
  const own = makeNodeKeys('http://a.test', 0);
  const other = makeNodeKeys('http://b.test', 0);
  const share = sealShare(FIRST, own.descriptor);
  assert.is(openShare(rotateKemKey(own, 0), share)?.fingerprint, FIRST.fingerprint);
  assert.is(openShare({ ...other, descriptor: own.descriptor }, share), undefined);
  for (const bad of ['', '!', share.slice(0, -8)]) assert.is(openShare(own, bad), undefined);
});

test.run();
