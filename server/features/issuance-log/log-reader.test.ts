import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NO_EVENT, type StoredRecord } from '../../../core/crdt/record.ts';
import { batchKey, loggedText } from '../../../core/features/issuance-log/rows.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import { LogReader } from './log-reader.ts';

/** A log with batches of these lengths, and another log that sorts after it. */
async function storeWith(lengths: readonly number[]): Promise<MemoryStore> {
  const store = new MemoryStore(SCHEMA);
  let index = 0;
  const records = lengths.map((length): StoredRecord => {
    const entries = Array.from({ length }, (_, at) => {
      return loggedText({ serial: '', entry: Uint8Array.of((index + at) % 256) });
    });
    const key = batchKey('a', index);
    index += length;
    return { ...key, fields: { entries, voters: ['n'] }, dot: NO_EVENT };
  });
  const others = records.map((record) => ({ ...record, id: record.id.replace('a/', 'b/') }));
  await store.commit({ records: [...records, ...others], forget: [], meta: new Map() });
  return store;
}

test('a tile costs about as many rows as it has batches, however long the log is', async () => {
  const store = await storeWith(Array(40).fill(256));
  const before = store.stats().recordsRead;
  assert.is((await new LogReader(store, 'a').entries(3)).length, 256);
  assert.is(store.stats().recordsRead - before, 1);
});

test('the entries of a tile come from all of its batches, and from no other', async () => {
  const store = await storeWith([1, 2, 253, ...Array(256).fill(1), 100, 9]);
  const reader = new LogReader(store, 'a');
  for (const [tile, length] of [256, 256, 109, 0].entries()) {
    const indexes = (await reader.entries(tile)).map(({ entry }) => entry[0]);
    assert.equal(
      indexes,
      Array.from({ length }, (_, at) => at),
      `tile ${tile}`,
    );
  }
});

test.run();
