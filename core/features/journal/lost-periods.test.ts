import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { vectorOf } from '../../crdt/replica.ts';
import { DAY_MS } from '../../lib/time.ts';
import { Cluster } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import { type HostLoss, LOST_PERIOD, type NotePeriodsCommand } from './lost-periods.ts';
import { run } from './testing/rehearsal.ts';

const LOST_WRITES = new Map([['lost.1', 7]]);

function lossOf({ now }: Rig, writes?: HostLoss['writes']): HostLoss {
  return { id: 'loss', fromMs: now.wallMs - DAY_MS, toMs: now.wallMs - 60_000, writes };
}

function note(rig: Rig, input: Partial<NotePeriodsCommand> = {}): readonly { expiresMs: number }[] {
  const nothing = { losses: [], syncAgesMs: [], isTentative: false };
  return run(rig, { kind: 'note-lost-periods', ...nothing, ...input })['periods'];
}

function storedPeriods({ database }: Rig): number {
  return [...database.values()].filter(({ kind, fields }) => {
    return kind === LOST_PERIOD.name && 'period' in fields;
  }).length;
}

test('a period is reported after its gap is accepted, until the longest lifetime has passed', () => {
  const rig = new Rig();
  const loss = lossOf(rig, LOST_WRITES);
  const expiresMs = loss.toMs + rig.policy.cas[0].validityMs;
  const periods = [{ fromMs: loss.fromMs, toMs: loss.toMs, expiresMs }];
  assert.equal(note(rig, { losses: [loss] }), periods);
  const { database, metadata } = rig;
  assert.equal(note(new Rig({ database, metadata, wallMs: expiresMs - 1_000 })), periods);
  assert.equal(note(new Rig({ database, metadata, wallMs: expiresMs + 1_000 })), []);
});

test('every node reports a period', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = [...cluster.rigs.values()] as [Rig, Rig];
  const periods = note(a, { losses: [lossOf(a)] });
  cluster.run(3);
  assert.is(periods.length, 1);
  assert.equal(note(b), periods);
});

test('a period ends once a peer supplies its writes, and is then not stored', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = [...cluster.rigs.values()] as [Rig, Rig];
  cluster.split(['a'], ['b']);
  note(b, { losses: [{ ...lossOf(b), id: 'other' }], syncAgesMs: [DAY_MS] });
  const loss = lossOf(a, vectorOf(b.node.context.replica));
  assert.is(note(a, { losses: [loss] }).length, 1);
  cluster.heal();
  cluster.run(10);
  assert.equal(note(a, { losses: [{ ...loss, id: 'later' }] }), []);
  assert.equal(note(b), []);
  assert.is(storedPeriods(a), 1);
});

test('only a sync from before the restore fills a gap whose writes are unknown', () => {
  const rig = new Rig();
  const losses = [lossOf(rig)];
  assert.is(note(rig, { losses, syncAgesMs: [59_000] }).length, 1);
  assert.equal(note(rig, { losses, syncAgesMs: [59_000, 61_000] }), []);
  assert.equal(note(rig, { losses }), [], 'the gap must stay filled when that peer restarts');
});

test('a gap that a peer fills at once is never stored', () => {
  const rig = new Rig();
  assert.equal(note(rig, { losses: [lossOf(rig)], syncAgesMs: [DAY_MS] }), []);
  assert.is(storedPeriods(rig), 0);
});

test('an earlier sync does not make up for writes that are known to be missing', () => {
  const rig = new Rig();
  assert.is(note(rig, { losses: [lossOf(rig, LOST_WRITES)], syncAgesMs: [DAY_MS] }).length, 1);
});

test('a tentative gap, or one before the initial sync, is reported but not stored', () => {
  const rig = new Rig();
  assert.is(note(rig, { losses: [lossOf(rig)], isTentative: true }).length, 1);
  const syncing = Cluster.unacquainted(['a', 'b']).rigs.get('a')!;
  assert.is(note(syncing, { losses: [lossOf(syncing)] }).length, 1);
  assert.equal([rig, syncing].map(storedPeriods), [0, 0]);
});

test('a gap with very many origins is stored too', () => {
  const rig = new Rig();
  const writes = new Map(Array.from({ length: 5_000 }, (_, at) => [`lost.${at + 1}`, 1]));
  note(rig, { losses: [lossOf(rig, writes)] });
  assert.is(note(rig).length, 1);
});

test('the age of a sync counts from the first one of this process', () => {
  const cluster = new Cluster(['a', 'b']);
  const ageMs = () => run(cluster.rigs.get('a')!, { kind: 'sync-ages' })['ages'].b;
  const beforeMs = ageMs();
  cluster.run(5);
  assert.ok(ageMs() >= beforeMs + 5_000);
});

test.run();
