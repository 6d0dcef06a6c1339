import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Record } from '../../core/crdt/record.ts';
import { MemoryStore, memoryDisk } from '../store/memory.ts';
import type { Batch, Store } from '../store/store.ts';
import { batchOf, sampleRecord } from '../store/testing/samples.contract.ts';
import { EffectLog, joinBatches } from './effect-log.ts';

interface Commit {
  readonly ids: readonly string[];
  readonly done: () => void;
  readonly fail: (error: Error) => void;
}

/** A store whose commits end when the test says so, and a log on it. */
function rig(writeVoteFile?: (text: string) => Promise<void>): {
  log: EffectLog;
  commits: Commit[];
  seen: string[];
  failures: unknown[];
} {
  const commits: Commit[] = [];
  const failures: unknown[] = [];
  const commit = (batch: Batch): Promise<void> =>
    new Promise((done, fail) => {
      commits.push({ ids: batch.records.map(({ id }) => id), done, fail });
    });
  const log = new EffectLog(
    { commit } as Store,
    () => {},
    (error) => failures.push(error),
    writeVoteFile,
  );
  return { log, commits, seen: [], failures };
}

function change(id: string): Parameters<EffectLog['persist']>[0] {
  const record: Record = { kind: 'order', id, fields: {}, dot: { origin: 'n', seq: 1 } };
  return { records: [record], forget: [], metadata: new Map() };
}

test('after a failed commit nothing becomes visible any more, and it is told once', async () => {
  const { log, commits, seen, failures } = rig();
  log.persist(change('a'));
  log.visible(() => seen.push('a'));
  await turn();
  log.persist(change('b'));
  log.visible(() => seen.push('b'));
  commits[0]!.fail(new Error('disk full'));
  await turn();
  log.visible(() => seen.push('later'));
  await log.drained();
  await turn();
  assert.equal(seen, []);
  assert.is(commits.length, 1);
  assert.equal(failures, [new Error('disk full')]);
});

test('nothing is visible before the changes ahead of it are durable; the order is kept', async () => {
  const { log, commits, seen } = rig();
  log.visible(() => seen.push('at once'));
  log.persist(change('a'));
  log.visible(() => seen.push('after a'));
  await turn();
  log.visible(() => seen.push('also after a'));
  assert.equal(seen, ['at once']);
  commits[0]!.done();
  await turn();
  assert.equal(seen, ['at once', 'after a', 'also after a']);
});

test('what goes beside the key of the log is there before anything shows it, in order', async () => {
  const written: string[] = [];
  const ends: (() => void)[] = [];
  const { log, commits, seen } = rig((text) => {
    written.push(text);
    return new Promise((done) => ends.push(done));
  });
  log.persist({ ...change('a'), sidecar: 'a' });
  log.visible(() => seen.push('a'));
  await turn();
  assert.equal(written, [], 'the database comes first');
  commits[0]!.done();
  await turn();
  assert.equal(written, ['a']);
  log.persist(change('b'));
  log.read(() => {});
  log.visible(() => seen.push('b'));
  commits[1]!.done();
  await turn();
  assert.equal(seen, []);
  ends[0]!();
  await turn();
  assert.equal(seen, ['a', 'b']);
});

test('changes of one turn are one commit, and so are those that come while one is under way', async () => {
  const { log, commits, seen } = rig();
  for (const id of ['a', 'b']) log.persist(change(id));
  log.visible(() => seen.push(`a, b: ${commits.length} commits sent`));
  await turn();
  for (const id of ['c', 'd']) {
    log.persist(change(id));
    await turn();
  }
  assert.equal(
    commits.map(({ ids }) => ids),
    [['a', 'b']],
  );
  commits[0]!.done();
  await turn();
  assert.equal(seen, ['a, b: 2 commits sent']);
  assert.equal(
    commits.map(({ ids }) => ids),
    [
      ['a', 'b'],
      ['c', 'd'],
    ],
  );
});

test('a read sends the changes before it ahead, and those behind it wait', async () => {
  const { log, commits, seen } = rig();
  log.persist(change('a'));
  log.read(() => seen.push(`read after ${commits.length} commit`));
  log.persist(change('b'));
  assert.equal(seen, ['read after 1 commit']);
  assert.equal(commits[0]!.ids, ['a']);
  log.visible(() => seen.push('b'));
  commits[0]!.done();
  await turn();
  await turn();
  assert.equal(commits[1]!.ids, ['b']);
  assert.equal(seen, ['read after 1 commit']);
});

test('a read of keys that nothing gathered concerns hurries no commit', async () => {
  const { log, commits, seen } = rig();
  log.persist({ ...change('a'), forget: [{ kind: 'order', id: 'gone' }] });
  log.read(() => seen.push(`b after ${commits.length}`), [{ kind: 'order', id: 'b' }]);
  log.read(() => seen.push(`another kind after ${commits.length}`), [{ kind: 'key', id: 'a' }]);
  log.read(() => seen.push(`a after ${commits.length}`), [{ kind: 'order', id: 'a' }]);
  log.persist({ ...change('c'), forget: [{ kind: 'order', id: 'gone' }] });
  log.read(() => seen.push(`gone after ${commits.length}`), [{ kind: 'order', id: 'gone' }]);
  assert.equal(seen, ['b after 0', 'another kind after 0', 'a after 1', 'gone after 2']);
  for (const { done } of commits) done();
  await turn();
});

test('drained waits for what is under way', async () => {
  const { log, commits, seen } = rig();
  log.persist(change('a'));
  const drained = log.drained().then(() => seen.push('drained'));
  await turn();
  assert.equal(seen, []);
  commits[0]!.done();
  await drained;
  assert.equal(seen, ['drained']);
});

const KEY = { kind: 'order', id: 'a' };

/** What a database holds after these commits. */
async function outcome(batches: readonly Batch[]): Promise<unknown> {
  const store = new MemoryStore(memoryDisk());
  for (const batch of batches) await store.commit(batch);
  return [await store.after('node.1', 0, 99), await store.meta()];
}

test('a key forgotten and written again is kept, and the other way round', async () => {
  const write = (seq: number): Batch => batchOf([sampleRecord('order', 'a', seq)]);
  const forget = batchOf([], [KEY]);
  assert.equal(joinBatches([write(1), forget, write(2)]), write(2));
  assert.equal(joinBatches([write(1), forget]), forget);
});

test('every sequence of three small batches does the same joined as in turn', async () => {
  const makers: ((seq: number) => Batch)[] = [
    (seq) => batchOf([sampleRecord('order', 'a', seq)], [], [['m', `${seq}`]]),
    (seq) => batchOf([sampleRecord('order', 'b', seq)], [KEY]),
    (seq) => batchOf([sampleRecord('order', 'a', seq)], [KEY], [['n', `${seq}`]]),
    () => batchOf([], [], [['m', null]]),
  ];
  for (let code = 0; code < makers.length ** 3; code += 1) {
    const picks = [code & 3, (code >> 2) & 3, code >> 4];
    const batches = picks.map((pick, at) => makers[pick]!(at + 1));
    assert.equal(await outcome([joinBatches(batches)]), await outcome(batches), `${picks}`);
  }
});

test('a single batch is passed on as it is', () => {
  const batch = batchOf([sampleRecord('order', 'a', 1)]);
  assert.is(joinBatches([batch]), batch);
  assert.equal(joinBatches([]), batchOf([]));
});

test.run();
