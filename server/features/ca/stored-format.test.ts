import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  certificateEntry,
  decodeMetadata,
  decodeOwner,
  ERASURE_DUE,
  keyCopyEntry,
  keyIdsEntry,
  pseudoId,
  rootEntry,
} from './stored-format.ts';

/** SHA-256 of "abc", in base64url. */
const HASH = 'ungWv48Bz-pBQUDeXa4iI7ADYaOWF3qctBD_YfIAFa0';
const RELEASED: readonly (readonly [string, string])[] = [
  ['ca/lab', 'a b'],
  ['ca-key/lab', '{"pem":"abc","key":"sealed"}'],
  [`ca-cert/lab/${HASH}`, 'abc'],
  [`ca-root/${HASH}`, 'abc'],
  ['ca-key-erasure-due', 'true'],
];

test('a damaged copy of a key leaves the other entries readable', () => {
  const decoded = decodeMetadata(new Map([...RELEASED, ['ca-key/old', '{']]));
  assert.throws(() => decoded.keyCopy('old'), /JSON/);
  assert.is(decoded.keyCopy('lab')?.key, 'sealed');
});

test('only a file under the ID itself was added to the CA', () => {
  assert.equal(decodeOwner('first'), { id: 'first', role: 'added' });
  for (const ca of ['lab/next', 'lab/added', 'lab/', 'lab/first/2']) {
    assert.equal(decodeOwner(ca), { id: 'lab', role: 'unknown' });
  }
});

test('pseudo-IDs keep their released spelling', () => {
  const released = [
    ['first', 'lab/first'],
    ['installed', 'lab/installed'],
    ['id', 'lab/id'],
  ] as const;
  for (const [role, ca] of released) {
    assert.is(pseudoId('lab', role), ca);
    assert.equal(decodeOwner(ca), { id: 'lab', role });
  }
});

test('metadata is written in its released form', () => {
  const written = [
    keyIdsEntry('lab', new Set(['b', 'a'])),
    keyCopyEntry('lab', { pem: 'abc', key: 'sealed' }),
    certificateEntry('lab', 'abc'),
    rootEntry('abc'),
    [ERASURE_DUE, 'true'],
  ];
  assert.equal(written, RELEASED);
});

test('released metadata is decoded by CA', () => {
  const decoded = decodeMetadata(
    new Map([...RELEASED, ['ca-cert/lab2/x', 'other'], ['ca-cert/lab/y', 'renewed']]),
  );
  assert.equal(Object.fromEntries(decoded.keyIds), { lab: ['a', 'b'] });
  assert.equal(Object.fromEntries(decoded.certificates), {
    lab: ['abc', 'renewed'],
    lab2: ['other'],
  });
  assert.equal(decoded.roots, ['abc']);
  assert.equal(decoded.idsWithKeyCopy, ['lab']);
  assert.equal(decoded.keyCopy('lab'), { pem: 'abc', key: 'sealed' });
  assert.is(decoded.keyCopy('lab2'), undefined);
});

test.run();
