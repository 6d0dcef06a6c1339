import { mock } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { first } from '../../../core/crdt/lattice.ts';
import type { Dot, Draft } from '../../../core/crdt/record.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { MemoryStore, memoryDisk } from '../../../io/store/memory.ts';
import type { Batch, Query } from '../../../io/store/store.ts';
import { withFakeTimers } from '../../../io/testing/fake-timers.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { hasReached, STAMP, type Stamp, versionOf } from './lines.ts';
import { expectJournal, type Recorder, readStamp, StampedStore } from './stamped-store.ts';

allowWarnings('it was replaced by an older copy');

const GONE_BACK = 'replaced by an older copy';
const KIND = 'compromised-key';
const made = first('000000000001-0000-a', { atMs: 1 });

/** `seq` numbers the operations of a test, and is the ID of the record that one writes. */
const OPERATIONS = {
  withdrawal: (store, seq) => store.commit(batchOf(KIND, seq)),
  commit: (store, seq) => store.commit(batchOf('authorization', seq)),
  load: (store) => store.load([{ kind: KIND, id: '1' }]),
  select: (store) => store.select({ kind: KIND, limit: 1 }),
  after: (store) => store.after('a.1', 0, 1),
  check: (store) => store.check(),
  close: (store) => store.close(),
} satisfies Record<string, (store: StampedStore, seq: number) => Promise<unknown>>;
type Operation = keyof typeof OPERATIONS;

function batchOf(kind: string, seq: number): Batch {
  const record = { kind, id: String(seq), fields: { made }, dot: { origin: 'a.1', seq } };
  return { records: [record], forget: [], meta: new Map([['seq', String(seq)]]) };
}

class TestRecorder implements Recorder {
  readonly ids: string[] = [];
  readonly written: number[] = [];
  stamp: Stamp | undefined;
  /** Holds up the next append only, so that a later one could overtake it. */
  #stall: Promise<void> | undefined;

  /** Returns the function that ends the stall. */
  stall(): () => void {
    let release!: () => void;
    this.#stall = new Promise((resolve) => (release = resolve));
    return release;
  }

  noteWrite({ seq }: Dot): void {
    this.written.push(seq);
  }

  async append(entries: readonly Draft[], stamp: Stamp): Promise<void> {
    const stall = this.#stall;
    this.#stall = undefined;
    await stall;
    this.ids.push(...entries.map(({ id }) => id));
    this.stamp = stamp;
  }
}

/** Calls a hook before each request takes effect. */
class HookedStore extends MemoryStore {
  beforeRequest = (): void => {};

  override commit(batch: Batch): Promise<void> {
    this.beforeRequest();
    return super.commit(batch);
  }

  protected override readRows(query: Query) {
    this.beforeRequest();
    return super.readRows(query);
  }
}

async function open() {
  const disk = memoryDisk();
  const database = new HookedStore(SCHEMA, disk);
  const recorder = new TestRecorder();
  const store = await StampedStore.open(database, SCHEMA);
  recorder.stamp = store.firstStamp('boot', 'journal');
  await store.begin(recorder.stamp, recorder);
  return { disk, database, recorder, store };
}

/** The database responds within one turn, so only the recorder can hold a request for this long. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await nextTurn();
}

test('a withdrawal resolves only once it is journaled', async () => {
  const { store, recorder } = await open();
  const release = recorder.stall();
  const journaled = OPERATIONS.withdrawal(store, 1).then(() => [...recorder.ids]);
  await settle();
  release();
  assert.equal(await journaled, ['1']);
});

for (const [name, operation] of Object.entries(OPERATIONS)) {
  test(`${name} waits until an earlier withdrawal is journaled`, async () => {
    const { store, recorder } = await open();
    const release = recorder.stall();
    const resolved: string[] = [];
    const both = Promise.all([
      OPERATIONS.withdrawal(store, 1).then(() => resolved.push('earlier')),
      operation(store, 2).then(() => resolved.push('later')),
    ]);
    await settle();
    assert.equal([resolved, recorder.ids], [[], []]);
    release();
    await both;
    assert.equal(resolved, ['earlier', 'later']);
    await store.close();
  });
}

test('an idle node writes one stamp an hour, to its database and to its journal', async () => {
  mock.timers.enable({ apis: ['setInterval'] });
  try {
    const { store, database, recorder } = await open();
    const first = recorder.stamp!.count;
    const added: number[] = [];
    for (const minutes of [59, 1, 60]) {
      mock.timers.tick(minutes * 60_000);
      await settle();
      added.push(recorder.stamp!.count - first);
    }
    assert.equal(added, [0, 1, 2]);
    assert.is((await readStamp(database)).stamp!.count, recorder.stamp!.count);
    await store.close();
  } finally {
    mock.timers.reset();
  }
});

test('data without a withdrawal is stamped a moment later, and closing leaves no timer', () =>
  withFakeTimers(async (timers) => {
    const { store, recorder } = await open();
    const storeData = (seq: number) => OPERATIONS.commit(store, seq);
    const countLater = async () => {
      timers.fire(1_000);
      await settle();
      return recorder.stamp!.count;
    };
    await store.commit({ ...batchOf(KIND, 1), records: [] });
    assert.is(await countLater(), 1, 'metadata must not be stamped');
    for (const seq of [2, 4]) {
      await Promise.all([storeData(seq), storeData(seq + 1)]);
      assert.is(await countLater(), 1 + seq / 2, 'two commits must share a stamp');
    }
    await storeData(6);
    await OPERATIONS.withdrawal(store, 7);
    assert.is(await countLater(), 4, 'a withdrawal must stamp earlier data');
    await store.close();
    assert.equal(recorder.written, [2, 3, 4, 5, 6, 7]);
    assert.equal([recorder.stamp!.isRunning, timers.pending], [false, 0]);
  }));

test('a mark counts on above the journal, and keeps the version that the database names', async () => {
  for (const [reached, count] of [
    [0, 2],
    [1, 2],
    [8, 9],
  ]) {
    const { store, database } = await open();
    await store.mark('replay', reached);
    const { stamp, isMixed } = await readStamp(database);
    assert.equal([stamp!.count, stamp!.boot, isMixed], [count, 'replay', false]);
    assert.equal(versionOf(stamp!), { journal: 'journal', boot: 'boot', count: 1 });
    assert.equal(versionOf(store.firstStamp('without a journal')), versionOf(stamp!));
    assert.is(versionOf(store.firstStamp('next', 'other')).journal, 'other');
    await store.close();
  }
});

test('a lone later stamp is mixed, and the next boot starts over', async () => {
  const { store, database } = await open();
  await OPERATIONS.withdrawal(store, 1);
  await database.commit({ records: [], forget: [{ kind: STAMP, id: '1' }], meta: new Map() });
  assert.equal(await readStamp(database), { stamp: undefined, isMixed: true });
  const next = await StampedStore.open(database, SCHEMA);
  await next.mark('replay');
  await next.begin(next.firstStamp('next', 'journal'));
  const saved = { journal: 'journal', boot: 'boot', count: 2, atMs: 2 };
  await expectJournal(database, saved);
  const { stamp } = await readStamp(database);
  assert.equal([stamp!.count, stamp!.saved], [1, saved]);
  await store.close();
});

test('a stalled withdrawal holds up no earlier request', async () => {
  const { store, recorder } = await open();
  const release = recorder.stall();
  const earlier = Promise.all([OPERATIONS.commit(store, 1), OPERATIONS.load(store)]);
  const withdrawal = OPERATIONS.withdrawal(store, 2);
  assert.ok(await Promise.race([earlier, settle()]));
  release();
  await withdrawal;
});

test('a read sees exactly the commits that were requested before it', async () => {
  const { store } = await open();
  const rounds = (['withdrawal', 'withdrawal', 'commit', 'withdrawal'] as const).map(
    async (name, index) => {
      const committed = OPERATIONS[name](store, index + 1);
      const [rows, meta] = await Promise.all([store.after('a.1', 0, 9), store.meta(), committed]);
      assert.equal([rows.length, meta.get('seq')], [index + 1, String(index + 1)]);
    },
  );
  await Promise.all(rounds);
});

test('a withdrawal that the database rejects is not journaled', async () => {
  allowWarnings('disk full');
  const { store, recorder, database } = await open();
  database.failNextCommit('disk full');
  assert.match(await OPERATIONS.withdrawal(store, 1).then(() => 'resolved', String), 'disk full');
  await store.close();
  assert.equal(recorder.ids, []);
});

/** It has enough withdrawals to overwrite both stamp rows after most rollbacks. */
const SCRIPT: readonly Operation[] = [
  'withdrawal',
  'commit',
  'load',
  'withdrawal',
  'select',
  'commit',
  'withdrawal',
  'withdrawal',
  'check',
];
/** A withdrawal commits, and then reads the stamps. Each element is an index into the script. */
const REQUESTS = SCRIPT.flatMap((name, index) => (name === 'withdrawal' ? [index, index] : index));

/** Runs the script. Before request `at`, the database goes back to where it was before request `to`. */
async function runWithRollback(to: number, at: number, isPipelined: boolean) {
  const { store, recorder, database, disk } = await open();
  let requests = 0;
  let copy = disk.rows;
  let losesWithdrawal = false;
  database.beforeRequest = () => {
    if (requests === to) copy = new Map(disk.rows);
    if (requests++ !== at) return;
    losesWithdrawal = [...disk.rows].some(
      ([key, { record }]) => record.kind === KIND && !copy.has(key),
    );
    disk.rows.clear();
    for (const [key, row] of copy) disk.rows.set(key, row);
  };
  const running: Promise<string>[] = [];
  for (const [index, name] of SCRIPT.entries()) {
    running.push(OPERATIONS[name](store, index + 1).then(() => 'resolved', String));
    if (!isPipelined) await running.at(-1);
  }
  const outcomes = await Promise.all(running);
  await store.close();
  assert.ok(requests > at, 'the database must have gone back');
  const stored = await readStamp(new MemoryStore(SCHEMA, disk));
  return { outcomes, losesWithdrawal, hasGoneBack: store.hasGoneBack, recorder, stored };
}

async function checkRollback(to: number, at: number, isPipelined: boolean): Promise<void> {
  const run = await runWithRollback(to, at, isPipelined);
  const { outcomes, losesWithdrawal, recorder, stored } = run;
  const rollback = `back from request ${at} to ${to}`;
  assert.is(run.hasGoneBack, losesWithdrawal, `${rollback}: only a lost stamp must be noticed`);
  const acknowledged: string[] = [];
  for (const [index, name] of SCRIPT.entries()) {
    const isLate = losesWithdrawal && index >= REQUESTS[at]!;
    // A plain commit reads nothing, so it may resolve until another request has noticed.
    if (isLate && name === 'commit') continue;
    const expected = isLate ? GONE_BACK : 'resolved';
    assert.match(outcomes[index]!, expected, `${rollback}: ${name} ${index} must be "${expected}"`);
    if (name === 'withdrawal' && !isLate) acknowledged.push(String(index + 1));
  }
  assert.equal(recorder.ids, acknowledged, `${rollback}: the journal must have what resolved`);
  const hasLostAcknowledged = acknowledged.some((id) => REQUESTS.indexOf(Number(id) - 1) >= to);
  if (!losesWithdrawal || !hasLostAcknowledged) return;
  const isSeen = stored.isMixed || !hasReached(stored.stamp, recorder.stamp);
  assert.ok(isSeen, `${rollback}: the next process must see the rollback too`);
}

for (const isPipelined of [false, true]) {
  const requests = isPipelined ? 'pipelined requests' : 'requests';
  test(`a rollback between any two ${requests} fails every later read and withdrawal`, async () => {
    for (let at = 0; at < REQUESTS.length; at++) {
      for (let to = 0; to <= at; to++) await checkRollback(to, at, isPipelined);
    }
  });
}

test.run();
