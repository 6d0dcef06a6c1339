import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { RecordKey, StoredRecord } from '../crdt/record.ts';
import { AssertionFailure } from '../lib/assert.ts';
import { Cache } from './cache.ts';

const key = (id: string): RecordKey => ({ kind: 'order', id });
const version = (id: string, seq: number): StoredRecord => {
  return { ...key(id), fields: { seq }, dot: { origin: 'a.1', seq } };
};

/** Writes enough other records to evict everything unprotected. */
function flood(cache: Cache, label: string, count: number): void {
  for (let i = 0; i < count; i++) cache.write(version(`${label}${i}`, i + 1));
}

test('a cache with no capacity is rejected', () => {
  assert.throws(
    () => new Cache(1),
    (error: Error) => error instanceof AssertionFailure,
  );
});

test('a duplicate load result fails an assertion', () => {
  const cache = new Cache(8);
  const load = cache.beginLoad();
  cache.endLoad(load);
  assert.throws(() => cache.endLoad(load), /must be in flight/);
  assert.throws(() => cache.endLoad(99), /must be in flight/);
});

test('an unseen key is uncached, which is not the same as absent', () => {
  const cache = new Cache(8);
  assert.is(cache.get(key('a')), undefined);
  cache.fill(key('a'), undefined);
  assert.is(cache.get(key('a')), null);
});

test('a removed key is known to be absent', () => {
  const cache = new Cache(8);
  cache.write(version('a', 1));
  cache.remove(key('a'));
  assert.is(cache.get(key('a')), null);
});

test('a load result does not overwrite cached entries in either generation', () => {
  const cache = new Cache(8);
  cache.write(version('a', 2));
  cache.fill(key('a'), version('a', 1));
  assert.equal(cache.get(key('a')), version('a', 2));
  flood(cache, 'x', 5);
  cache.fill(key('a'), version('a', 1));
  assert.equal(cache.get(key('a')), version('a', 2));
});

test('an entry that was cached before a load requested it stays cached with the result', () => {
  const cache = new Cache(8);
  cache.write(version('a', 1));
  flood(cache, 'x', 5);
  const load = cache.beginLoad();
  const requested = ['a', 'b', 'c', 'd', 'e', 'f'];
  for (const id of requested) cache.fill(key(id), version(id, 1));
  cache.endLoad(load);
  for (const id of requested) assert.equal(cache.get(key(id)), version(id, 1));
});

test('a key removed during a load does not come back with it', () => {
  const cache = new Cache(8);
  const load = cache.beginLoad();
  cache.remove(key('a'));
  flood(cache, 'x', 40);
  cache.fill(key('a'), version('a', 1));
  cache.endLoad(load);
  assert.is(cache.get(key('a')), null);
});

test('a version written during a load is not evicted until the load returns', () => {
  const cache = new Cache(8);
  const load = cache.beginLoad();
  cache.write(version('a', 2));
  flood(cache, 'x', 40);
  cache.fill(key('a'), version('a', 1));
  assert.equal(cache.get(key('a')), version('a', 2));
  cache.endLoad(load);
  flood(cache, 'y', 40);
  assert.is(cache.get(key('a')), undefined);
});

test('a version written before a load began needs no protection: the load reads it', () => {
  const cache = new Cache(8);
  cache.write(version('a', 2));
  cache.beginLoad();
  flood(cache, 'x', 40);
  assert.is(cache.get(key('a')), undefined);
});

test('a version stays protected while any older load is in flight', () => {
  const cache = new Cache(8);
  const [first, second] = [cache.beginLoad(), cache.beginLoad()];
  cache.write(version('a', 2));
  cache.endLoad(first);
  flood(cache, 'x', 40);
  assert.equal(cache.get(key('a')), version('a', 2));
  cache.endLoad(second);
  flood(cache, 'y', 40);
  assert.is(cache.get(key('a')), undefined);
});

test('with no loads in flight, the size stays within the limit', () => {
  const cache = new Cache(64);
  for (let i = 0; i < 10_000; i++) {
    cache.write(version(`n${i}`, i));
    assert.ok(cache.size <= 65, `${cache.size} records`);
  }
});

test('the whole result of a load is cached, even if it exceeds the capacity', () => {
  const cache = new Cache(8);
  const ids = Array.from({ length: 100 }, (_, i) => `n${i}`);
  for (let round = 0; round < 2; round++) {
    const cold = ids.filter((id) => cache.get(key(id)) === undefined);
    const load = cache.beginLoad();
    for (const [i, id] of cold.entries()) cache.fill(key(id), version(id, i + 1));
    cache.endLoad(load);
    assert.ok(ids.every((id) => cache.get(key(id)) !== undefined));
    cache.write(version('another', 1));
  }
});

test('entries in use stay, and unused ones are evicted', () => {
  const cache = new Cache(16);
  cache.write(version('used', 1));
  cache.write(version('unused', 1));
  for (let i = 0; i < 100; i++) {
    cache.write(version(`n${i}`, i));
    assert.ok(cache.get(key('used')), `gone after ${i} others`);
  }
  assert.is(cache.get(key('unused')), undefined);
});

test('kinds do not mix', () => {
  const cache = new Cache(8);
  cache.write(version('a', 1));
  assert.is(cache.get({ kind: 'authorization', id: 'a' }), undefined);
});

test('a record that passes through during a load is kept, so the load result cannot mask it', () => {
  const cache = new Cache(8, 1024, true, ['order']);
  const load = cache.beginLoad();
  cache.pass(version('a', 2));
  cache.fill(key('a'), version('a', 1));
  cache.endLoad(load);
  assert.is(cache.get(key('a'))?.dot.seq, 2);
});

test('a bulk write updates cached records and does not cache the rest', () => {
  const cache = new Cache(8);
  cache.write(version('warm', 1));
  cache.pass(version('warm', 2));
  cache.pass(version('cold', 3));
  assert.is(cache.get(key('warm'))?.dot.seq, 2);
  assert.is(cache.get(key('cold')), undefined);
});

test('if the database started empty, a key that was never written is known to be absent', () => {
  const cache = new Cache(8, 65_536, true, ['order']);
  assert.is(cache.get(key('never')), null);
  cache.pass(version('passed', 1));
  assert.is(cache.get(key('passed')), undefined, 'it has to be asked for');
  cache.write(version('written', 1));
  flood(cache, 'f', 100);
  assert.is(cache.get(key('written')), undefined);
});

test.run();
