import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { matchesPattern } from './name-patterns.ts';

test("a profile's patterns are compiled once, however many names are matched", () => {
  let reads = 0;
  const patterns = Object.defineProperty<string[]>([], 0, {
    get: () => {
      reads++;
      return 'dns:[ab]\\.test';
    },
  });
  const names = ['a.test', 'b.test', 'c.test'];
  const matching = names.filter((value) => matchesPattern(patterns, { type: 'dns', value }));
  assert.equal(matching, ['a.test', 'b.test']);
  assert.is(reads, 1);
});

test.run();
