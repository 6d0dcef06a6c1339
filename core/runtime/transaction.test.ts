import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Recent } from '../crdt/recent.ts';
import type { StoredRecord } from '../crdt/record.ts';
import { emptyReplica } from '../crdt/replica.ts';
import { SCHEMA } from '../modules.ts';
import { PRIMITIVES } from '../testing/rig.ts';
import { Cache } from './cache.ts';
import { freshMemory, type Memory, Miss, remember, Transaction } from './transaction.ts';

const REPLICA = emptyReplica(SCHEMA, 'a.1', 'boot');
const SELECTION = { kind: 'order', owner: 'me', limit: 2 };

function memory(entropy: Uint8Array = new Uint8Array(32)): Memory {
  return freshMemory({ wallMs: 5, monoMs: 5 }, entropy);
}

function transaction(
  cache: Cache = new Cache(8),
  kept: Memory = memory(),
  recent?: Recent,
): Transaction {
  let stamps = 0;
  const node = {
    options: { node: 'a', replica: REPLICA, policy: undefined, primitives: PRIMITIVES },
    policy: undefined,
    now: { wallMs: 10, monoMs: 20 },
    replica: REPLICA,
    hash: undefined,
    gossip: undefined,
    leases: undefined,
    unready: undefined,
    slots: new Map(),
  };
  const nextTimestamp = (): string => `stamp-${++stamps}`;
  return new Transaction({ node, cache, recent, nextTimestamp, membershipChanged: () => {} }, kept);
}

function answerSelection(kept: Memory, selections: readonly (readonly StoredRecord[])[]): void {
  remember(kept, new Miss([], [SELECTION]), { records: [], selections, ranges: [] });
}

function record(id: string, fields: StoredRecord['fields']): StoredRecord {
  return { kind: 'order', id, fields, dot: { origin: 'a.1', seq: 1 } };
}

function missed(action: () => unknown): Miss {
  try {
    action();
  } catch (error) {
    assert.instance(error, Miss);
    return error as Miss;
  }
  return assert.unreachable('expected a miss') as never;
}

test('an uncached read misses and reports its key', () => {
  const { keys, selections } = missed(() => transaction().get('order', 'a'));
  assert.equal(keys, [{ kind: 'order', id: 'a' }]);
  assert.equal(selections, []);
});

test('a write to an uncached record misses, because its other fields are unknown', () => {
  const tx = transaction();
  missed(() => tx.putUntyped({ kind: 'order', id: 'a' }, { status: 'valid' }));
  assert.is(tx.drafts.size, 0);
});

test('a write keeps a first-writer-wins value, unless it has the timestamp of an earlier write', () => {
  const key = { kind: 'order', id: 'a' };
  const csr = { at: 'the future', value: 1 };
  const cache = new Cache(8);
  cache.fill(key, record('a', { csr, entry: csr, error: { ...csr, version: 1 } }));
  const tx = transaction(cache);
  const at = tx.timestamp();
  const changed = { entry: { at: 'earlier', value: 2 }, error: { at, version: 2, value: 2 } };
  tx.putUntyped(key, { csr: { at, value: 2 }, ...changed });
  assert.equal(tx.get('order', 'a')!.fields, { csr, ...changed });
});

test('a selection that has not been loaded misses and reports itself', () => {
  assert.equal(missed(() => transaction().select(SELECTION)).selections, [SELECTION]);
});

test('needs miss together if any is uncached, so that one load fetches them all', () => {
  const cache = new Cache(8);
  cache.fill({ kind: 'order', id: 'warm' }, undefined);
  const tx = transaction(cache);
  tx.write({ kind: 'order', id: 'draft' }, {});
  const keys = ['warm', 'cold', 'draft', 'colder'].map((id) => ({ kind: 'order', id }));
  const miss = missed(() => tx.need(keys, [SELECTION]));
  assert.equal(
    miss.keys.map(({ id }) => id),
    ['warm', 'cold', 'colder'],
  );
  assert.equal(miss.selections, [SELECTION]);
});

test('satisfied needs do not miss', () => {
  const cache = new Cache(8);
  const kept = memory();
  cache.write(record('a', {}));
  answerSelection(kept, [[]]);
  transaction(cache, kept).need([{ kind: 'order', id: 'a' }], [SELECTION]);
});

test('an id needs entropy', () => {
  assert.throws(
    () => transaction(new Cache(8), { ...memory(), entropy: undefined }).newId(),
    /entropy/,
  );
});

test('ids are the same in every run of an input, and differ within it and between inputs', () => {
  const kept = memory();
  const [first, again] = [transaction(new Cache(8), kept), transaction(new Cache(8), kept)];
  const ids = [first.newId(), first.newId()];
  assert.equal([again.newId(), again.newId()], ids);
  assert.is.not(ids[0], ids[1]);
  assert.match(ids[0]!, /^[A-Za-z0-9_-]{22}$/);
  const other = transaction(new Cache(8), memory(new Uint8Array(32).fill(1)));
  assert.is.not(other.newId(), ids[0]);
});

test('no id begins with a dash, which hooks and clients would mistake for an option', () => {
  const tx = transaction(new Cache(8), memory());
  for (let count = 0; count < 1000; count++) assert.match(tx.newId(), /^\w[\w-]{21}$/);
});

test('a handler reads its own writes, and other fields are unchanged', () => {
  const cache = new Cache(8);
  cache.write(record('a', { status: 'pending', made: 1 }));
  const tx = transaction(cache);
  tx.putUntyped({ kind: 'order', id: 'a' }, { status: 'valid' });
  tx.putUntyped({ kind: 'order', id: 'a' }, { csr: 2 });
  assert.equal(tx.get('order', 'a')?.fields, { status: 'valid', made: 1, csr: 2 });
});

test("a handler's writes do not reach the cache until the node commits them", () => {
  const cache = new Cache(8);
  cache.write(record('a', { status: 'pending' }));
  const tx = transaction(cache);
  tx.putUntyped({ kind: 'order', id: 'a' }, { status: 'valid' });
  tx.write({ kind: 'order', id: 'b' }, {});
  assert.is(transaction(cache).get('order', 'a')?.fields['status'], 'pending');
  missed(() => transaction(cache).get('order', 'b'));
});

test('a record known to be absent reads as undefined and can be written', () => {
  const cache = new Cache(8);
  cache.fill({ kind: 'crl', id: 'a' }, undefined);
  const tx = transaction(cache);
  assert.is(tx.get('crl', 'a'), undefined);
  tx.putUntyped({ kind: 'crl', id: 'a' }, { number: 1 });
  assert.equal(tx.get('crl', 'a')?.fields, { number: 1 });
});

test('a selection with no results is an empty list', () => {
  const kept = memory();
  answerSelection(kept, [[]]);
  assert.equal(transaction(new Cache(8), kept).select(SELECTION), []);
});

test('effects, notices and removals are collected in order', () => {
  const tx = transaction();
  tx.log('info', 'acme', 'first');
  tx.log('warn', 'acme', 'second', { n: 1 });
  tx.forget({ kind: 'order', id: 'a' });
  tx.notify({ kind: 'crl', id: 'b' });
  assert.equal(
    tx.effects.map((effect) => 'message' in effect && [effect.message, effect.fields]),
    [
      ['first', {}],
      ['second', { n: 1 }],
    ],
  );
  assert.equal(tx.forgotten, [{ kind: 'order', id: 'a' }]);
  assert.equal(tx.notified, [{ kind: 'crl', id: 'b' }]);
});

test('rows from several origins miss together, and are then remembered', () => {
  const kept = memory();
  const ranges = [1, 2].map((afterSeq) => ({ origin: 'b.1', afterSeq, limit: 5 }));
  const miss = missed(() => transaction(new Cache(8), kept).ranges(ranges));
  assert.equal(miss.ranges, ranges);
  const rows = [[record('a', {})], []];
  remember(kept, miss, { records: [], selections: [], ranges: rows });
  assert.equal(transaction(new Cache(8), kept).ranges(ranges), rows);
});

test('rows are tied to the replica state at the time they were requested', () => {
  const kept = memory();
  assert.is(transaction(new Cache(8), kept).snapshot, REPLICA);
  kept.snapshot = { ...REPLICA, seq: 7 };
  assert.is(transaction(new Cache(8), kept).snapshot.seq, 7);
});

test("the stored version excludes the handler's own writes", () => {
  const cache = new Cache(8);
  cache.write(record('a', { status: 'pending' }));
  const tx = transaction(cache);
  tx.putUntyped({ kind: 'order', id: 'a' }, { status: 'valid' });
  assert.is(tx.stored({ kind: 'order', id: 'a' })?.fields['status'], 'pending');
  missed(() => tx.stored({ kind: 'order', id: 'b' }));
  assert.is(missed(() => tx.records([{ kind: 'order', id: 'b' }])).keys.length, 1);
});

test('stamps come from the node', () => {
  const tx = transaction();
  assert.equal([tx.timestamp(), tx.timestamp()], ['stamp-1', 'stamp-2']);
});

test('remembered rows are a snapshot from when they were first requested', () => {
  const kept = memory();
  const recent = new Recent(8, new Map());
  recent.write(record('x', {}));
  const range = { origin: 'a.1', afterSeq: 0, limit: 5 };
  const first = transaction(new Cache(8), kept, recent);
  assert.equal(first.ranges([range]), [[record('x', {})]]);
  assert.is(kept.snapshot, REPLICA);
  recent.remove(record('x', {}));
  assert.equal(transaction(new Cache(8), kept, recent).ranges([range]), [[record('x', {})]]);
  assert.equal(transaction(new Cache(8), memory(), recent).ranges([range]), [[]]);
});

test('if one range is not remembered, all ranges are requested', () => {
  const recent = new Recent(8, new Map([['b.1', 3]]));
  const [known, unknown] = [
    { origin: 'a.1', afterSeq: 0, limit: 5 },
    { origin: 'b.1', afterSeq: 2, limit: 5 },
  ];
  const kept = memory();
  const miss = missed(() => transaction(new Cache(8), kept, recent).ranges([known, unknown]));
  assert.equal(miss.ranges, [known, unknown]);
  assert.is(kept.snapshot, undefined);
});

test.run();
