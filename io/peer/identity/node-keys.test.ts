import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { fromBase64Url, toBase64Url, toHex } from '../../../core/lib/bytes.ts';
import { integer, sequence, TAG } from '../../pki/der.ts';
import { DerReader } from '../../pki/der-reader.ts';
import { readDescriptor } from './descriptor.ts';
import {
  makeNodeKeys,
  NODE_KEY_ENTRIES,
  nodeKeyMetadata,
  readNodeKeys,
  rotateKemKey,
  withUrl,
} from './node-keys.ts';

const SECRET = new Uint8Array(randomBytes(32));
const CREATED_MS = Date.UTC(2026, 0, 1);
const KEYS = makeNodeKeys('http://node1.acme.internal:8081', CREATED_MS);
const OTHER = makeNodeKeys('http://node2.acme.internal:8081', CREATED_MS);

test('each corrupt metadata entry is reported with a remedy', () => {
  for (const name of NODE_KEY_ENTRIES) {
    for (const damaged of [undefined, '', 'x', flipped(storedMetadata().get(name)!)]) {
      const broken = storedMetadata();
      if (damaged === undefined) broken.delete(name);
      else broken.set(name, damaged);
      // A changed descriptor is detected at the latest when it is compared with the wrapped keys.
      assert.throws(
        () => readNodeKeys(broken, SECRET),
        /node_keys: the database metadata entry "node-key\/.*restore the data/,
      );
    }
  }
});

test('a missing or malformed entry is named as such', () => {
  const broken = storedMetadata().set('node-key/kem', 'x');
  assert.throws(() => readNodeKeys(broken, SECRET), /kem".* it is malformed/);
  broken.delete('node-key/kem');
  assert.throws(() => readNodeKeys(broken, SECRET), /kem".* it is missing/);
  broken.set('node-key/descriptor', '{}');
  assert.throws(() => readNodeKeys(broken, SECRET), /descriptor".* not a node ID/);
});

test('keys do not open under another cluster secret, and the error says so', () => {
  assert.throws(
    () => readNodeKeys(storedMetadata(), new Uint8Array(32)),
    /node-key\/signing" .*encrypted with a different cluster secret; .* keep this database/,
  );
});

test('wrapped keys of another node are refused', () => {
  const mixed = storedMetadata();
  const theirs = nodeKeyMetadata(OTHER, SECRET);
  mixed.set('node-key/kem', theirs.get('node-key/kem')!);
  assert.throws(() => readNodeKeys(mixed, SECRET), /node-key\/kem".* belongs to node /);
  mixed.set('node-key/descriptor', theirs.get('node-key/descriptor')!);
  assert.throws(() => readNodeKeys(mixed, SECRET), /node-key\/signing".* belongs to node /);
});

test('the two wrapped keys cannot be swapped', () => {
  const mixed = storedMetadata();
  mixed.set('node-key/kem', mixed.get('node-key/signing')!);
  assert.throws(() => readNodeKeys(mixed, SECRET), /node-key\/kem".* corrupted/);
});

test('the metadata contains no plaintext secrets', () => {
  const bytes = [...storedMetadata().values()].map((entry) => entry.split('.').at(-1)!);
  const all = bytes.map((text) => Buffer.from(text, 'base64url').toString('hex')).join();
  // PKCS#8 holds the public point as well, which is not secret; the scalar comes before it.
  const scalar = toHex(KEYS.signing).slice(72, 136);
  for (const secret of [scalar, toHex(KEYS.kemSeeds[0]!)]) {
    assert.is(secret.length % 64, 0);
    for (let at = 0; at + 16 <= secret.length; at += 16) {
      assert.not(all.includes(secret.slice(at, at + 16)));
    }
  }
});

test('a database without keys has none', () => {
  assert.is(readNodeKeys(new Map([['node', 'x']]), SECRET), undefined);
});

test('keys round-trip through storage', () => {
  assert.equal(readNodeKeys(storedMetadata(), SECRET), KEYS);
  const rotated = rotateKemKey(KEYS, CREATED_MS + 5000);
  assert.equal(readNodeKeys(nodeKeyMetadata(rotated, SECRET), SECRET), rotated);
});

test('a new KEM key keeps the id and comes with a later time, whatever the clock says', () => {
  const once = rotateKemKey(KEYS, 0);
  const twice = rotateKemKey(once, CREATED_MS + 60_500);
  assert.is(once.descriptor.node, KEYS.descriptor.node);
  assert.is(twice.descriptor.node, KEYS.descriptor.node);
  assert.is.not(once.descriptor.kem, KEYS.descriptor.kem);
  assert.is(once.descriptor.madeMs, CREATED_MS + 1000);
  assert.is(twice.descriptor.madeMs, CREATED_MS + 60_000);
  assert.equal(twice.kemSeeds[1], once.kemSeeds[0]);
  assert.is(twice.kemSeeds.length, 2);
});

test('a new URL keeps keys and id; the same URL changes nothing', () => {
  const moved = withUrl(KEYS, 'https://[::1]:9/gossip', CREATED_MS);
  assert.is(moved.descriptor.node, KEYS.descriptor.node);
  assert.is(moved.descriptor.kem, KEYS.descriptor.kem);
  assert.is(moved.descriptor.madeMs, CREATED_MS + 1000);
  assert.is(withUrl(moved, 'https://[::1]:9/gossip', CREATED_MS), moved);
});

test('a node rejects an invalid base URL', () => {
  for (const url of ['', 'http://a/', 'ftp://a', 'http://A', 'http://a?b', 'http://u@a', 'a:1']) {
    assert.throws(() => makeNodeKeys(url, CREATED_MS), /"url" is not/, url);
  }
});

test('a descriptor in which anything is changed is refused with a reason', () => {
  const { descriptor } = KEYS;
  const theirs = OTHER.descriptor;
  assert.equal(readDescriptor({ ...descriptor, more: 1 }), descriptor);
  const cases: [unknown, RegExp][] = [
    [null, /not a JSON object/],
    [[], /"node" is not/],
    [{ ...descriptor, node: theirs.node }, /does not match the certificate's key/],
    [{ ...descriptor, node: 'x' }, /"node" is not/],
    [{ ...descriptor, url: theirs.url }, /does not match the descriptor/],
    [{ ...descriptor, url: `http://${'a'.repeat(600)}` }, /"url" is not/],
    [{ ...descriptor, kem: theirs.kem }, /does not match the descriptor/],
    [{ ...descriptor, kem: descriptor.kem.slice(4) }, /"kem" is not/],
    [{ ...descriptor, madeMs: CREATED_MS + 1000 }, /does not match the descriptor/],
    [{ ...descriptor, madeMs: CREATED_MS + 1 }, /"madeMs" is not/],
    [{ ...descriptor, madeMs: String(CREATED_MS) }, /"madeMs" is not/],
    [{ ...descriptor, certificate: theirs.certificate }, /does not match the certificate's key/],
    [{ ...descriptor, certificate: 'AAAA' }, /cannot be parsed/],
    [{ ...descriptor, certificate: '!' }, /not a certificate in base64url/],
  ];
  for (const [json, reason] of cases) {
    const found = readDescriptor(json);
    assert.match('error' in found ? found.error : 'accepted', reason);
  }
});

test('a descriptor is accepted up to each limit', () => {
  const url = 'http://a/'.padEnd(512, 'a');
  const lastMs = Date.UTC(9999, 11, 31, 23, 59, 59);
  for (const madeMs of [0, lastMs]) assert.is(makeNodeKeys(url, madeMs).descriptor.madeMs, madeMs);
  const der = fromBase64Url(KEYS.descriptor.certificate)!;
  const extended = sequence(new DerReader(der, '').next(TAG.sequence, '').content, integer(0));
  for (const [change, reason] of [
    [{ url: `${url}a` }, /"url" is not/],
    [{ madeMs: -1000 }, /"madeMs" is not/],
    [{ madeMs: lastMs + 1000 }, /"madeMs" is not/],
    [{ certificate: 'A'.repeat(2_048) }, /cannot be parsed/],
    [{ certificate: 'A'.repeat(2_052) }, /not a certificate in base64url/],
    [{ certificate: toBase64Url(extended) }, /cannot be parsed/],
  ] as const) {
    const found = readDescriptor({ ...KEYS.descriptor, ...change });
    assert.match('error' in found ? found.error : 'accepted', reason);
  }
});

test('stored keys are refused if they do not fit the descriptor', () => {
  const [seed] = KEYS.kemSeeds;
  for (const [change, reason] of [
    [{ kemSeeds: [seed!, seed!, seed!] }, /kem".* length is wrong/],
    [{ kemSeeds: OTHER.kemSeeds }, /kem".* does not match/],
    [{ signing: OTHER.signing }, /signing".* does not match/],
  ] as const) {
    const metadata = nodeKeyMetadata({ ...KEYS, ...change }, SECRET);
    assert.throws(() => readNodeKeys(metadata, SECRET), reason);
  }
});

test('keys are not wrapped under a secret of the wrong length', () => {
  assert.throws(() => nodeKeyMetadata(KEYS, SECRET.subarray(1)), /32 bytes/);
});

test('a certificate with any byte changed is rejected', () => {
  const der = fromBase64Url(KEYS.descriptor.certificate)!;
  for (let i = 0; i < der.length; i++) {
    const changed = der.slice();
    changed[i]! ^= 0x01;
    const found = readDescriptor({ ...KEYS.descriptor, certificate: toBase64Url(changed) });
    assert.ok('error' in found, `byte ${i}`);
  }
});

test('a genuine descriptor is accepted with its members in any order', () => {
  const reversed = Object.fromEntries(Object.entries(KEYS.descriptor).reverse());
  assert.equal(readDescriptor(reversed) as NodeDescriptor, KEYS.descriptor);
  assert.match(KEYS.descriptor.node, /^[A-Za-z0-9_-]{27}$/);
});

function storedMetadata(): Map<string, string> {
  return new Map<string, string>(nodeKeyMetadata(KEYS, SECRET));
}

/** The text with one character in the middle changed. */
function flipped(text: string): string {
  const at = Math.floor(text.length / 2);
  return text.slice(0, at) + (text[at] === 'A' ? 'B' : 'A') + text.slice(at + 1);
}

test('no node ID begins with a dash, although one in 64 hashes does', () => {
  for (let count = 0; count < 200; count++) {
    assert.match(makeNodeKeys('http://node1:8081', CREATED_MS).descriptor.node, /^\w/);
  }
});

test.run();
