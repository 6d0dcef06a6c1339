import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { putLatest } from './bounded-map.ts';

test('a full map drops the entry that was written longest ago', () => {
  const map = new Map<string, number>();
  for (const [index, key] of [...'abac'].entries()) putLatest(map, key, index, 2);
  assert.equal(Object.fromEntries(map), { a: 2, c: 3 });
});

test.run();
