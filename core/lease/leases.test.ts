import { createHash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { claim, type Lease } from '../crdt/lattice.ts';
import type { StoredRecord } from '../crdt/record.ts';
import { LIMITS } from '../lib/limits.ts';
import { type LeaseRequest, Leases, leaseOf, mayAct, mayTakeOver } from './leases.ts';

const TTL_MS = 100_000;
/** Other nodes wait 5% longer. */
const LAPSE_MS = 105_000;
const STEP_MS = 2000;
const NODES = ['a', 'b', 'c', 'd', 'e'];

const sha256 = (text: string): Uint8Array => createHash('sha256').update(text).digest();

function leasesOf(node: string): Leases {
  return new Leases({ node, ttlMs: TTL_MS, stepMs: STEP_MS, sha256 });
}

const stamp = (ms: number, node: string): string => {
  return `${ms.toString(16).padStart(12, '0')}-0000-${node}`;
};

/** An order that a node has begun to work on. */
function order(id: string, node = 'a', fields: StoredRecord['fields'] = {}): StoredRecord {
  const owner = claim(undefined, stamp(1, node), node);
  const dot = { origin: `${node}.1`, seq: 1 };
  return { kind: 'order', id, fields: { status: 'processing', owner, ...fields }, dot };
}

const idsOf = (leases: Leases, monoMs: number, live: readonly string[] = []): readonly string[] => {
  const effects = leases.step(monoMs, { kind: 'tick', live });
  return effects.flatMap((effect) => (effect.kind === 'expired' ? [effect.key.id] : []));
};

function store(leases: Leases, record: StoredRecord, monoMs: number): void {
  const isActive = record.fields['status'] === 'processing';
  leases.step(monoMs, { kind: 'stored', record, isActive });
}

/** The lease that a request writes, if any. */
function written(leases: Leases, request: LeaseRequest, monoMs = 0): Lease | undefined {
  const [effect] = leases.step(monoMs, request);
  return effect?.kind === 'write' ? leaseOf(effect) : undefined;
}

function isHeld(leases: Leases, record: StoredRecord, monoMs: number): boolean {
  return mayAct(leases.stateOf(record, monoMs));
}

/** For how long an expired lease has been unchanged; undefined if it has not expired. */
function expiredAgeMs(leases: Leases, record: StoredRecord, monoMs: number): number | undefined {
  return mayTakeOver(leases.stateOf(record, monoMs)) ? leases.ageMs(record, monoMs) : undefined;
}

test('work without a lease is free for one TTL, and is taken over like any other after that', () => {
  const leases = leasesOf('a');
  const record = { ...order('x'), fields: { status: 'processing' } };
  store(leases, record, 0);
  assert.equal(
    [TTL_MS - 1, TTL_MS, LAPSE_MS].map((monoMs) => leases.stateOf(record, monoMs)),
    ['free', 'foreign', 'expired'],
  );
});

test("an update resets a lease's age", () => {
  const leases = leasesOf('b');
  store(leases, order('x'), 0);
  store(leases, order('x', 'a', { certificate: 'something else changed' }), 50_000);
  assert.is(leases.nextMonoMs, LAPSE_MS);
  const owner = written(leasesOf('a'), { kind: 'renew', record: order('x'), at: stamp(2, 'a') })!;
  store(leases, order('x', 'a', { owner: { ...owner } }), 60_000);
  assert.equal(idsOf(leases, LAPSE_MS), []);
  assert.equal(idsOf(leases, 60_000 + LAPSE_MS - 1), []);
  assert.equal(idsOf(leases, 60_000 + LAPSE_MS), ['x']);
});

test('leases never lapse for work that has finished, expired or never started', () => {
  const leases = leasesOf('b');
  store(leases, order('ended'), 0);
  store(leases, order('ended', 'a', { status: 'valid' }), 10);
  store(leases, order('swept'), 0);
  leases.step(10, { kind: 'removed', key: { kind: 'order', id: 'swept' } });
  store(leases, order('pending', 'a', { status: 'pending' }), 0);
  assert.is(leases.size, 0);
  assert.equal(idsOf(leases, 10 * LAPSE_MS), []);
  assert.is(leases.nextMonoMs, Number.POSITIVE_INFINITY);
});

test('the owner stops before another node starts, and may restart the work itself', () => {
  const [owner, other] = [leasesOf('a'), leasesOf('b')];
  for (const leases of [owner, other]) store(leases, order('x'), 0);
  assert.is(isHeld(owner, order('x'), TTL_MS - 1), true);
  assert.is(isHeld(owner, order('x'), TTL_MS), false);
  assert.is(isHeld(other, order('x'), 0), false);
  assert.is(expiredAgeMs(other, order('x'), LAPSE_MS - 1), undefined);
  assert.is(expiredAgeMs(other, order('x'), LAPSE_MS), LAPSE_MS);
  assert.equal(idsOf(owner, LAPSE_MS), ['x']);
});

test('other nodes can take over a released lease immediately, in turn', () => {
  const all = NODES.map((node) => leasesOf(node));
  const [owner] = all;
  for (const leases of all) store(leases, order('before'), 0);
  for (const leases of all) store(leases, order('x'), 10);
  const left = order('x', 'a', {
    owner: written(owner!, { kind: 'release', record: order('x') }, 20)!,
  });
  for (const leases of all) store(leases, left, 20);
  assert.is(isHeld(owner!, left, 20), false);
  assert.is(written(owner!, { kind: 'release', record: left }, 20), undefined);
  const turns = all.map((leases) => {
    return [0, 1, 2, 3, 4].find((at) => {
      return idsOf(leases, 20 + 1000 * at, NODES).includes('x');
    });
  });
  assert.is(turns[0], 4);
  assert.equal([...turns].sort(), [0, 1, 2, 3, 4]);
  assert.equal([...idsOf(all[1]!, LAPSE_MS + 4 * STEP_MS)].sort(), ['before', 'x']);
});

test('a new version of a lapsed lease has not lapsed', () => {
  const leases = leasesOf('b');
  store(leases, order('x'), 0);
  const next = order('x', 'c');
  assert.is(expiredAgeMs(leases, next, LAPSE_MS), undefined);
  assert.is(expiredAgeMs(leases, order('y'), LAPSE_MS), undefined);
});

test('exactly one live node goes first, and the others follow one step apart', () => {
  const names = Array.from({ length: 40 }, (_, i) => `order-${i}`);
  const turns = new Map(names.map((name) => [name, [] as number[]]));
  const firsts = new Set<string>();
  for (const node of NODES) {
    const leases = leasesOf(node);
    for (const name of names) store(leases, order(name, 'dead'), 0);
    for (let step = 0; step < NODES.length; step++) {
      for (const id of idsOf(leases, LAPSE_MS + step * STEP_MS, NODES)) {
        turns.get(id)!.push(step);
        if (step === 0) firsts.add(node);
        leases.step(LAPSE_MS + step * STEP_MS, { kind: 'removed', key: { kind: 'order', id } });
      }
    }
    assert.is(leases.size, 0, `${node} had its turn everywhere`);
  }
  for (const steps of turns.values()) assert.equal(steps.sort(), [0, 1, 2, 3, 4]);
  assert.is(firsts.size, NODES.length, 'the work is spread over the nodes');
});

test('a node that dies in the meantime delays the others by one step at most', () => {
  const name = Array.from({ length: 99 }, (_, i) => `order-${i}`).find((id) => {
    const leases = leasesOf('b');
    store(leases, order(id, 'dead'), 0);
    return idsOf(leases, LAPSE_MS, ['c']).length === 0;
  })!;
  const leases = leasesOf('b');
  store(leases, order(name, 'dead'), 0);
  assert.equal(idsOf(leases, LAPSE_MS, ['c']), []);
  assert.is(leases.nextMonoMs, LAPSE_MS + STEP_MS);
  assert.equal(idsOf(leases, leases.nextMonoMs, ['c']), [name]);
});

test('a lease is offered again one step later if the offer had no effect', () => {
  const leases = leasesOf('b');
  store(leases, order('x'), 0);
  assert.equal(idsOf(leases, LAPSE_MS), ['x']);
  assert.equal(idsOf(leases, LAPSE_MS + 1), []);
  assert.equal(idsOf(leases, LAPSE_MS + STEP_MS), ['x']);
});

test("a dead node's large backlog is taken over gradually", () => {
  const leases = leasesOf('b');
  for (let i = 0; i < 1000; i++) store(leases, order(`order-${i}`), 0);
  const taken = new Set<string>();
  for (let pass = 1; taken.size < 1000; pass++) {
    assert.ok(pass <= 4);
    const ids = idsOf(leases, pass === 1 ? LAPSE_MS : leases.nextMonoMs);
    assert.ok(ids.length <= 256);
    for (const id of ids) taken.add(id);
  }
});

test('a lease beyond the watch limit causes one rescan', () => {
  const leases = leasesOf('b');
  const others = Array.from({ length: LIMITS.watchedLeases - 2 }, (_, i) => `other-${i}`);
  for (const id of [...others, 'x', 'y', 'z']) store(leases, order(id), 0);
  assert.is(leases.size, LIMITS.watchedLeases);
  assert.equal(leases.step(0, { kind: 'sweep' }), [{ kind: 'rescan' }]);
  assert.equal(leases.step(0, { kind: 'sweep' }), []);
  for (const id of [...others, 'x']) store(leases, order(id, 'a', { status: 'valid' }), 10);
  store(leases, order('z'), 20);
  assert.equal(leases.step(20, { kind: 'sweep' }), []);
  assert.equal(idsOf(leases, 20 + LAPSE_MS), ['y', 'z']);
});

test("the log's lease expires even when orders fill the watch list", () => {
  const leases = leasesOf('b');
  for (let i = 0; i < LIMITS.watchedLeases; i++) store(leases, order(`other-${i}`), 0);
  const fields = { claim: claim(undefined, stamp(1, 'a'), 'a') };
  const record: StoredRecord = {
    kind: 'lease',
    id: 'log/log',
    fields,
    dot: { origin: 'a.1', seq: 1 },
  };
  leases.step(0, { kind: 'stored', record, isActive: true });
  assert.is(leases.stateOf(record, LAPSE_MS), 'expired');
});

test('a claim moves to the next epoch, and a restart keeps the current one', () => {
  const leases = leasesOf('b');
  const taken = written(leases, { kind: 'claim', record: order('x', 'a'), at: stamp(9, 'b') })!;
  assert.equal([taken.epoch, taken.node, taken.renewals], [2, 'b', 0]);
  const own = order('x', 'b');
  assert.is(leases.stateOf(own, 0), 'held');
  const owner = written(leases, { kind: 'renew', record: own, at: stamp(9, 'b') })!;
  assert.equal([owner.epoch, owner.claimedAt, owner.renewals], [1, stamp(1, 'b'), 1]);
});

test('work that began before there were leases is claimed in the first epoch, or expires', () => {
  const { owner: _, ...fields } = order('x').fields;
  const old = { ...order('x'), fields };
  assert.is(written(leasesOf('a'), { kind: 'renew', record: old, at: stamp(9, 'a') })?.epoch, 1);
  const leases = leasesOf('b');
  store(leases, old, 0);
  assert.equal(idsOf(leases, LAPSE_MS), ['x']);
  assert.is(expiredAgeMs(leases, old, LAPSE_MS), LAPSE_MS);
});

test('renewing a lease that we have released claims the next epoch', () => {
  const released = { ...claim(undefined, stamp(1, 'b'), 'b'), released: true };
  const owner = written(leasesOf('b'), {
    kind: 'renew',
    record: order('x', 'b', { owner: released }),
    at: stamp(9, 'b'),
  })!;
  assert.equal([owner.epoch, owner.released], [2, false]);
});

test.run();
