// The store contract for the in-memory store, and its extra features for tests.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../core/modules.ts';
import { MemoryStore, memoryDisk } from './memory.ts';
import { StoreError } from './store.ts';
import { batchOf, sampleRecord } from './testing/samples.contract.ts';
import { storeContract } from './testing/store.contract.ts';

storeContract('memory', async () => {
  const disk = memoryDisk();
  return { open: async () => new MemoryStore(SCHEMA, disk), dispose: async () => undefined };
});

test('an injected commit failure stores nothing and stops the store', async () => {
  const disk = memoryDisk();
  const store = new MemoryStore(SCHEMA, disk);
  const record = sampleRecord('order', 'o', 1);
  store.failNextCommit('disk full');
  const error = await store.commit(batchOf([record], [], [['k', 'v']])).catch((e: unknown) => e);
  assert.instance(error, StoreError);
  assert.match((error as StoreError).message, 'disk full');
  const refusal = await store.meta().catch((e: unknown) => e);
  assert.is((refusal as StoreError).fault, 'stopped');
  const reopened = new MemoryStore(SCHEMA, disk);
  assert.equal(await reopened.load([record]), [undefined]);
  assert.equal(await reopened.meta(), new Map());
});

test.run();
