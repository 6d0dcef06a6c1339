import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { lostValues, requireSameLines } from './compare.ts';

const RELEASED = { items: [{ kid: 'lab', profile: null }], total: 1, lastMs: 5 };

test('a member or item that is missing, changed or of another type is lost', () => {
  assert.equal(lostValues(RELEASED, { items: [{ kid: 'lab' }], total: '1' }), [
    '.items[] = {"kid":"lab","profile":null}',
    '.total = 1',
  ]);
  assert.equal(lostValues({ items: [] }, { items: {} }), ['.items = []']);
});

test('output may gain members and items, and its times may change', () => {
  const items = [{ kid: 'new' }, { kid: 'lab', profile: null, grants: [] }];
  assert.equal(lostValues(RELEASED, { items, total: 1, lastMs: 6 }), []);
});

test('rows may be reordered, but not missing, added or repeated', () => {
  assert.throws(() => requireSameLines(['a', 'b'], ['a']), /1 missing: b/);
  assert.throws(() => requireSameLines(['a'], ['a', 'b', 'a']), /2 unexpected: b; a/);
  assert.not.throws(() => requireSameLines(['a', 'b'], ['b', 'a']));
});

test.run();
