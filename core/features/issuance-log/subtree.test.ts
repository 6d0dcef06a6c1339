import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { coveringSubtrees, isSubtree } from './subtree.ts';

test('a subtree begins at a multiple of its size, rounded up to a power of two', () => {
  for (const [start, end] of [
    [0, 0],
    [0, 13],
    [4, 8],
    [8, 13],
    [7, 8],
    [9, 9],
  ] as const) {
    assert.ok(isSubtree({ start, end }), `${start} ${end}`);
  }
  const others = [
    [7, 9],
    [4, 9],
    [2, 5],
    [9, 8],
    [-4, 0],
    [0.5, 0.5],
    [0, Number.NaN],
  ] as const;
  for (const [start, end] of others) assert.not.ok(isSubtree({ start, end }), `${start} ${end}`);
  const large = 2 ** 47;
  assert.ok(isSubtree({ start: large, end: large + 2 ** 33 }));
  assert.not.ok(isSubtree({ start: large + 2 ** 32, end: large + 2 ** 33 + 1 }));
});

test('property: two subtrees cover any interval, and start only slightly before it', async () => {
  const indexes = fc.oneof(fc.nat(100), fc.integer({ min: 0, max: 2 ** 48 - 1 }));
  await fc.assert(
    fc.property(indexes, indexes, (a, b) => {
      const [start, end] = [Math.min(a, b), Math.max(a, b)];
      const [left, right] = coveringSubtrees({ start, end });
      assert.ok(isSubtree(left) && isSubtree(right));
      assert.is(left.end, right.start);
      assert.is(right.end, end);
      assert.ok(left.start <= start);
      assert.ok(start === end || start - left.start < left.end - start);
    }),
    { numRuns: 1000 },
  );
});

test.run();
