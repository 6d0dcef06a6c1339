// Paging, and the padded lists that keep the number of prepared statements small.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { afterCursor, oneOf, paddedChunks, pageOf, skipEmptyPages } from './find.ts';

const ids = (length: number): string[] => Array.from({ length }, (_, index) => `id${index}`);

test('empty pages are skipped up to the first item, the last page, or the limit', async () => {
  for (const [firstItem, last, expected] of [
    [0, 99, { items: [0], next: '1.a' }],
    [3, 99, { items: [3], next: '4.a' }],
    [99, 3, { items: [], next: null }],
    [99, 99, { items: [], next: '21.a' }],
  ] as const) {
    const page = await skipEmptyPages(undefined, async ({ atMs } = { atMs: 0, id: '' }) => ({
      items: atMs === firstItem ? [atMs] : [],
      next: atMs === last ? null : `${atMs + 1}.a`,
    }));
    assert.equal(page, expected);
  }
});

test('the cursor of a page is its last position, even if that item is hidden', () => {
  const positions = ids(3).map((id, atMs) => ({ atMs, id }));
  const page = (isMore: boolean) => pageOf(positions, 2, isMore, ({ atMs }) => ['a'][atMs]);
  assert.equal([page(true), page(false).next], [{ items: ['a'], next: '1.id1' }, null]);
  assert.match(afterCursor(positions[0], 'ASC').sql, /^[^<]*>=[^<]*$/);
  assert.match(afterCursor(positions[0], 'DESC').sql, /^[^>]*<=[^>]*$/);
});

test('a list is padded to one of a few lengths, and keeps its values', () => {
  for (const [count, length, chunks] of [
    [0, 0, []],
    [1, 1, [50]],
    [50, 50, [50]],
    [51, 500, [50, 50]],
    [200, 500, [50, 50, 50, 50]],
    [201, 500, [500]],
  ] as const) {
    const { sql, values } = oneOf('id', ids(count));
    assert.equal([sql.split('?').length - 1, values.length], [length, length]);
    assert.equal([...new Set(values)], ids(count));
    const padded = paddedChunks(ids(count));
    assert.equal(
      [padded.map((each) => each.length), padded.flat().filter(Boolean)],
      [chunks, ids(count)],
    );
  }
});

test.run();
