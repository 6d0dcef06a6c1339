import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LATTICES, MAX_SET_MEMBERS } from '../../../crdt/lattice.ts';
import { agreedFingerprint, LISTING_CHARACTERS, REMOVED, relisted } from './eab-listing.ts';

const key = (listed: readonly string[]) => ({ kind: 'eab', id: 'k', fields: { listed } });

test('counts compare as numbers, and a count that was used twice disables the key', () => {
  assert.is(agreedFingerprint(['a:10:', 'a:9:x']), REMOVED);
  assert.is(agreedFingerprint(['a:10:x', 'a:9:']), 'x');
  assert.is(agreedFingerprint(['a:2:x', 'a:2:y']), REMOVED);
  assert.is(agreedFingerprint(relisted(key(['a:2:x', 'a:2:y']), 'a', 'y')!), 'y');
});

test('a full set disables the key, and fits the limit of an unknown field', () => {
  let entries: readonly string[] = [];
  const fingerprint = 'f'.repeat(LISTING_CHARACTERS);
  for (let node = 0; node <= MAX_SET_MEMBERS; node++) {
    entries = relisted(key(entries), String(node).padEnd(43, 'n'), fingerprint) ?? entries;
    assert.is(agreedFingerprint(entries), node < MAX_SET_MEMBERS - 1 ? fingerprint : REMOVED);
  }
  assert.ok(LATTICES.opaque.validate(entries));
  assert.equal(LATTICES.opaque.join(['a:2:'], ['b:1:x']), ['a:2:', 'b:1:x']);
});

test.run();
