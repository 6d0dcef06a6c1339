import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { RecordKey, StoredRecord } from '../crdt/record.ts';
import { emptyReplica } from '../crdt/replica.ts';
import { LIMITS } from '../lib/limits.ts';
import { SCHEMA } from '../modules.ts';
import { Cache } from './cache.ts';
import { Loads } from './loads.ts';
import { freshMemory, Miss } from './transaction.ts';
import type { Task } from './wait-queue.ts';

const REPLICA = emptyReplica(SCHEMA, 'a.1', 'boot');
const CAPACITY = 8;

const keys = (label: string): RecordKey[] => {
  return Array.from({ length: CAPACITY - 1 }, (_, i) => ({ kind: 'order', id: `${label}${i}` }));
};

const stored = (key: RecordKey): StoredRecord => {
  return { ...key, fields: { name: key.id }, dot: { origin: 'a.1', seq: 1 } };
};

const job = (): Task => {
  const memory = freshMemory({ wallMs: 0, monoMs: 0 });
  return { name: 'expire-order', request: undefined, isScan: false, memory, loads: 0, missed: [] };
};

/**
 * Runs a job that needs groups of records in turn, with other writes during each load. Returns the
 * number of loads.
 */
function loadsFor(cache: Cache, groups: readonly (readonly RecordKey[])[]): number {
  const loads = new Loads(cache);
  const needy = job();
  for (;;) {
    const cold = groups.find((group) => group.some((key) => cache.get(key) === undefined));
    if (cold === undefined) return needy.loads;
    const effect = loads.begin(needy, new Miss(cold, []), REPLICA);
    assert.is(effect.kind, 'load');
    for (const key of keys(`others${needy.loads}-`)) cache.write(stored(key));
    const records = effect.keys.map(stored);
    assert.equal(loads.end(effect.load, { records, selections: [], ranges: [] }), [needy]);
  }
}

test('each record that a job needs is loaded once if the cache has room', () => {
  assert.is(loadsFor(new Cache(8 * CAPACITY), [keys('a'), keys('b')]), 2);
});

test('records that evict each other are loaded together after a few attempts', () => {
  const cache = new Cache(CAPACITY);
  const groups = [keys('a'), keys('b'), keys('c')];
  assert.is(loadsFor(cache, groups), LIMITS.loadsApart + 2);
  for (const key of groups.flat()) assert.equal(cache.get(key), stored(key));
});

test('each record is requested once', () => {
  const loads = new Loads(new Cache(CAPACITY));
  const needy = job();
  for (let n = 0; n <= LIMITS.loadsApart; n++) {
    const effect = loads.begin(needy, new Miss(keys('a'), []), REPLICA);
    assert.equal(effect.keys, keys('a'));
  }
});

test.run();
