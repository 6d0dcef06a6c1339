import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Lease } from '../../../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { LOG_CA } from '../../../../core/features/issuance-log/contract.ts';
import type { Effect, Input } from '../../../../core/modules.ts';
import { EPOCH_MS } from '../../../lib/clock.ts';
import type { Options } from '../../../plan/options.ts';
import { History, record, stamp } from '../../../testing/history.ts';
import { takeovers } from './takeovers.ts';

const LATE = ['work is taken over once its lease has expired'];
const EARLY = ['a node waits for its turn to take over'];
/** The TTL of 10 s plus 5%. */
const LIMIT_MS = 10_500;
/** Peers whose hash for `order/o` ranks them before n1, and after it. */
const [AHEAD, BEHIND] = ['n3', 'n2'];
const STEP_MS = 2000;
/** Asks for the next tick at once. */
const WAKE = { kind: 'wake', monoMs: 0 } as const;
const LOAD = { kind: 'load', load: 1, keys: [], selections: [], ranges: [] } as const;
const LOADED = {
  kind: 'loaded',
  load: 1,
  loaded: { records: [], selections: [], ranges: [] },
} as const;

function order(lease: Partial<Lease> = {}, ca = 'default'): StoredRecord {
  const owner = { node: 'n0', epoch: 1, claimedAt: stamp(0), renewals: 0, released: false };
  const made = { at: stamp(0), value: { ca, expiresMs: EPOCH_MS + 1000 } };
  return record('order/o', { status: 'processing', made, owner: { ...owner, ...lease } });
}

/** A cluster whose node n1 stores these records at time 0. */
function seeing(records: readonly StoredRecord[], options: Partial<Options> = {}): History {
  const history = new History(takeovers());
  Object.assign(history.world.options, { ownershipTtlSecs: 10, gossipIntervalMs: 1000 }, options);
  const node = { context: { gossip: { membership: { peers: ['n0', AHEAD, BEHIND] } } } };
  const nodes = history.world.nodes.map((view) => ({ ...view, node }));
  Object.defineProperty(history.world, 'nodes', { value: nodes });
  history.start(1);
  history.step(
    1,
    { kind: 'boot' },
    [{ kind: 'members', members: [], removed: [], leaving: [] }],
    0,
  );
  writes(history, records, 0);
  return history;
}

function persist(records: readonly StoredRecord[]): Effect {
  return { kind: 'persist', records, forget: [], metadata: new Map() };
}

function writes(history: History, records: readonly StoredRecord[], monoMs: number): void {
  history.step(1, { kind: 'tick' }, [persist(records), WAKE], monoMs);
}

function hears(history: History, peers: readonly string[], monoMs: number): void {
  for (const from of peers) history.step(1, { kind: 'sync-request', from } as Input, [], monoMs);
}

function ticks(history: History, ...times: readonly number[]): readonly string[] {
  for (const monoMs of times) history.step(1, { kind: 'tick' }, [WAKE], monoMs);
  return history.invariants;
}

test('a lease that a node releases in a tick is due only at its next tick', () => {
  const history = seeing([order({ node: 'n1' })]);
  writes(history, [order({ node: 'n1', released: true })], 100);
  assert.equal(history.invariants, []);
  assert.equal(ticks(history, 101), LATE);
});

test("a takeover is neither early nor late only at the node's turn among its live peers", () => {
  for (const [lease, live, turnMs] of [
    [{}, [], LIMIT_MS],
    [{}, ['n0', BEHIND], LIMIT_MS],
    [{}, [AHEAD, BEHIND], LIMIT_MS + STEP_MS],
    // The holder comes last.
    [{ node: 'n1' }, [AHEAD, BEHIND], LIMIT_MS + 2 * STEP_MS],
    [{ node: 'n1', released: true }, [BEHIND], 1000],
  ] as const) {
    const outcome = (monoMs: number, effects: readonly Effect[]): readonly string[] => {
      const history = seeing([]);
      hears(history, live, 0);
      writes(history, [order(lease)], 0);
      hears(history, live, monoMs);
      history.step(1, { kind: 'tick' }, [...effects, WAKE], monoMs);
      return history.invariants;
    };
    const line = { kind: 'log', message: 'took over work', fields: { record: 'order/o' } };
    const takeover = [persist([order({ node: 'n1', epoch: 2 })]), line as unknown as Effect];
    assert.equal([outcome(turnMs - 1, takeover), outcome(turnMs, takeover)], [EARLY, []]);
    assert.equal([outcome(turnMs - 1, []), outcome(turnMs, [])], [[], LATE]);
  }
});

test('a peer that has fallen silent gets no turn', () => {
  const history = seeing([order()]);
  hears(history, [AHEAD], LIMIT_MS - 4001);
  assert.equal(ticks(history, LIMIT_MS), LATE);
});

test('a node must ask for a tick by the time that a lease expires', () => {
  const history = seeing([order()]);
  history.step(1, { kind: 'tick' }, [{ kind: 'wake', monoMs: LIMIT_MS }], 1);
  assert.equal(history.invariants, []);
  history.step(1, { kind: 'tick' }, [{ kind: 'wake', monoMs: LIMIT_MS + 1 }], 2);
  assert.equal(history.invariants, LATE);
});

test('a renewal restarts the wait, and another write to the record does not', () => {
  const history = seeing([order()]);
  writes(history, [order({ renewals: 1 })], 5000);
  writes(history, [order({ renewals: 1 })], 9000);
  assert.equal(ticks(history, 4999 + LIMIT_MS), []);
  assert.equal(ticks(history, 5000 + LIMIT_MS), LATE);
});

test('a paused node is on time if it takes over at its next tick', () => {
  const history = seeing([order()]);
  history.step(1, { kind: 'abandon', request: 1 }, [], 60_000);
  writes(history, [order({ node: 'n1', epoch: 2 })], 60_000);
  assert.equal(ticks(history, 60_001), []);
});

test('a takeover may wait for a load', () => {
  const history = seeing([order()]);
  history.step(1, { kind: 'tick' }, [LOAD], LIMIT_MS);
  assert.equal(ticks(history, 60_000), []);
  history.step(1, LOADED, [], 60_001);
  assert.equal(history.invariants, LATE);
});

test('a lease on the disk counts from when a new process has read it', () => {
  const history = seeing([]);
  history.commit(1, [order()]);
  history.start(1);
  history.step(1, { kind: 'boot' }, [LOAD], 0);
  history.step(1, LOADED, [], 7000);
  assert.equal(ticks(history, 6999 + LIMIT_MS), []);
  assert.equal(ticks(history, 7000 + LIMIT_MS), LATE);
});

test('a takeover may wait for earlier batches', () => {
  const history = seeing([record('lease/duty', {}), order()], { takeoversPerTick: 1 });
  assert.equal(ticks(history, LIMIT_MS, LIMIT_MS + 1, LIMIT_MS + 100), []);
  assert.equal(ticks(history, LIMIT_MS + 200), LATE);
});

test('finished work and a full watch list need no takeover', () => {
  const histories = [
    seeing([order(), record('order/o', { status: 'valid' })]),
    seeing([record('lease/duty', {}), order()], { watchedLeases: 1 }),
  ];
  for (const history of histories) assert.equal(ticks(history, 60_000), []);
});

test('after an overflow, leases are watched again once there is room, until a rescan', () => {
  const rescan = { ...LOAD, selections: [{ kind: 'order', state: 'processing', limit: 1 }] };
  for (const [load, invariants] of [
    [LOAD, LATE],
    [rescan, []],
  ] as const) {
    const other = (status: string): StoredRecord =>
      record('order/other', { status, made: order().fields['made']! });
    const history = seeing([other('processing'), order(), other('valid')], { watchedLeases: 1 });
    history.step(1, { kind: 'tick' }, [load], 0);
    history.step(1, LOADED, [], 0);
    writes(history, [order({ renewals: 1 })], 0);
    assert.equal(ticks(history, LIMIT_MS), invariants);
  }
});

test("a node without the issuance log takes over the log's orders only once they expire", () => {
  const history = seeing([order({}, LOG_CA)]);
  assert.equal(ticks(history, 60_000), []);
  history.pass(1_000_000);
  assert.equal(ticks(history, 61_999), []);
  assert.equal(ticks(history, 62_000), LATE);
});

test.run();
