// What counts as lost, when that ends, and which backups still have it. The databases are in memory.

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NO_EVENT } from '../../../core/crdt/record.ts';
import { SCHEMA } from '../../../core/modules.ts';
import type { Failure } from '../../../io/failure.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import { batchOf, sampleRecord } from '../../../io/store/testing/samples.contract.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { findLoss, hasLostData, type Loss, NO_LOSS, readLoss, saveLoss } from './loss.ts';
import { LossTracker } from './loss-tracker.ts';

const ORIGIN = 'node.1';
const ORDER = { kind: 'order', id: 'a', text: 'order: a' };

const upTo = (seq: number) => new Map([[ORIGIN, seq]]);
const stampAt = (count: number) => ({ journal: 'j', boot: 'b', count, atMs: count * 1000 });
const journalAt = (count: number) => ({
  written: upTo(count),
  stamp: stampAt(count),
  timeline: [],
  lost: [],
});

/** A database with this many writes and stamps. An `earlier` stamp further back shows a mixed state. */
async function databaseAt(count: number, earlier = count - 1): Promise<MemoryStore> {
  const store = new MemoryStore(SCHEMA);
  const records = [earlier, count].map((each) => {
    return { kind: 'journal.stamp', id: `${each % 2}`, fields: stampAt(each), dot: NO_EVENT };
  });
  await store.commit({ records, forget: [], meta: new Map([['replica/origin', ORIGIN]]) });
  await supply(store, count);
  return store;
}

function supply(store: MemoryStore, seq: number): Promise<void> {
  return store.commit(batchOf([], [], [['replica/seq', `${seq}`]]));
}

const addOrder = (store: MemoryStore) => store.commit(batchOf([sampleRecord('order', 'a', 1)]));

test('a database has lost what the journal has beyond it', async () => {
  for (const count of [5, 6])
    assert.is(await findLoss(journalAt(5), await databaseAt(count)), undefined);
  const older = await findLoss(journalAt(5), await databaseAt(4));
  assert.equal([older?.writes, older?.fromMs, older?.toMs], [upTo(5), 4000, 5000]);
  const empty = await findLoss(journalAt(5), new MemoryStore(SCHEMA));
  assert.equal([empty?.writes, empty?.fromMs], [upTo(5), undefined]);
});

test('a mixed state has gone back, even if both of its stamps have reached the journal', async () => {
  const store = await databaseAt(8, 5);
  await supply(store, 3);
  const loss = await findLoss(journalAt(5), store);
  assert.equal([loss?.writes, loss?.isUnverifiable], [upTo(5), false]);
});

test('one that was written to after going back has a loss that no peer can end', async () => {
  for (const [store, wasInUse] of [
    [await databaseAt(5), true],
    [await databaseAt(5, 2), false],
  ] as const) {
    await saveLoss(store, (await findLoss(journalAt(5), store, wasInUse))!);
    await supply(store, 9);
    assert.ok((await readLoss(store))?.isUnverifiable);
  }
});

test('a loss lasts until the last write and the last record are back, and a second one adds to it', async () => {
  const store = await databaseAt(3);
  await saveLoss(store, (await findLoss({ ...journalAt(5), lost: [ORDER] }, store))!);
  const other = { ...journalAt(6), written: new Map([['peer.1', 1]]) };
  assert.equal((await findLoss(other, store))?.writes, new Map([...upTo(5), ...other.written]));
  await supply(store, 4);
  assert.equal((await readLoss(store))?.writes, upTo(5));
  await supply(store, 5);
  assert.equal((await readLoss(store))?.records, [ORDER]);
  await addOrder(store);
  assert.is(await readLoss(store), undefined);
});

test('an expired record is no loss', async () => {
  const journal = { ...journalAt(5), lost: [{ ...ORDER, untilMs: 1 }] };
  assert.is(await findLoss(journal, await databaseAt(5)), undefined);
});

test('an accepted loss is not found again, but a larger one is', async () => {
  const store = await databaseAt(3);
  await saveLoss(store, { ...NO_LOSS, writes: upTo(5), records: [ORDER], isAccepted: true });
  assert.is(await findLoss({ ...journalAt(5), lost: [ORDER] }, store), undefined);
  assert.equal((await findLoss(journalAt(6), store))?.writes, upTo(6));
});

test('a backup is worth keeping if it has a lost write, a lost record or a stamp of the lost period', async () => {
  const store = await databaseAt(3);
  const isKept = async (loss: Partial<Loss>, backup: MemoryStore) =>
    hasLostData({ ...NO_LOSS, ...loss }, store, backup);
  const [same, newer, withOrder] = [await databaseAt(3), await databaseAt(4), await databaseAt(3)];
  await addOrder(withOrder);
  for (const [loss, better] of [
    [{ writes: upTo(5) }, newer],
    [{ records: [ORDER] }, withOrder],
    [{ isUnverifiable: true, fromMs: 3000, toMs: 4000 }, newer],
  ] as const) {
    assert.equal([await isKept(loss, better), await isKept(loss, same)], [true, false]);
  }
});

async function trackerOf(loss: Partial<Loss>, hasOwnVolume = false) {
  const directory = tempDir();
  const failures: Failure[] = [];
  const tracker = new LossTracker({
    journal: { failures, probe: async () => {} },
    file: join(directory, 'journal.log'),
    hasOwnVolume,
    holdsJournals: () => false,
    writer: () => undefined,
    log: SILENT_LOG,
  });
  const store = await databaseAt(3);
  await saveLoss(store, { ...NO_LOSS, ...loss });
  await tracker.open(store);
  const setAside = (suffix: string) => writeFileSync(join(directory, `journal.${suffix}`), '');
  return { tracker, setAside, files: () => readdirSync(directory).sort() };
}

test("a peer's acceptance ends a loss only if it covers all of it", async () => {
  const endsAt = async (seq: number, loss: Partial<Loss> = {}) => {
    const { tracker } = await trackerOf({ writes: upTo(5), ...loss });
    await tracker.settleWith({ periods: [], accepted: [[ORIGIN, seq]] });
    return (await tracker.current()) === undefined;
  };
  assert.equal([await endsAt(4), await endsAt(5)], [false, true]);
  assert.not(await endsAt(5, { records: [ORDER] }));
  assert.not(await endsAt(5, { isUnverifiable: true }));
});

test("no peer's acceptance covers another CA's journal, or a volume that may be unmounted", async () => {
  for (const hasOwnVolume of [false, true]) {
    const { tracker, setAside, files } = await trackerOf({}, hasOwnVolume);
    for (const suffix of ['1.foreign', '1.missing']) setAside(suffix);
    await tracker.settleWith({ periods: [{ fromMs: 0, toMs: Date.now() }], accepted: [] });
    assert.equal(files(), ['journal.1.foreign', ...(hasOwnVolume ? ['journal.1.missing'] : [])]);
  }
});

test('peers hear of a loss only once it is accepted, and of no period while the journal is in doubt', async () => {
  const { tracker, setAside } = await trackerOf({ writes: upTo(5) });
  assert.equal(await tracker.peerReport('stopped'), {
    periods: [{ fromMs: 0, toMs: 0 }],
    accepted: [],
    syncAges: {},
  });
  await tracker.accept();
  const { periods, accepted } = await tracker.peerReport('stopped');
  assert.equal([periods[0]!.toMs > 0, accepted], [true, [[ORIGIN, 5]]]);
  setAside('1.damaged');
  assert.equal((await tracker.peerReport('stopped')).periods, []);
});

test('a search of a node without losses reads them once', async () => {
  const { tracker } = await trackerOf({});
  const current = tracker.current.bind(tracker);
  let reads = 0;
  tracker.current = () => {
    reads++;
    return current();
  };
  const node = { command: async () => ({ ok: true, value: { periods: [] } }) };
  assert.equal(await tracker.periods(node as never), []);
  assert.is(reads, 1);
});

test.run();
