// Runs a few lease state machines against random requests, with clocks that drift and a network
// that delays and reorders. Every step checks the safety properties.

import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LATTICES, type Lease } from '../crdt/lattice.ts';
import type { Draft } from '../crdt/record.ts';
import { runs } from '../testing/property-runs.ts';
import {
  LEASE,
  type LeaseRequest,
  type LeaseState,
  Leases,
  leaseOf,
  mayAct,
  TRANSITIONS,
} from './leases.ts';

const TTL_MS = 50_000;
const STEP_MS = 1_000;
const TICK_MS = 500;
const REQUESTS = ['claim', 'renew', 'release', 'take-over'] as const;

const sha256 = (text: string): Uint8Array => createHash('sha256').update(text).digest();

interface Machine {
  readonly node: string;
  readonly leases: Leases;
  readonly clock: { readonly startMs: number; readonly rate: number };
  lease: Lease | undefined;
  /** When it first saw this version, on its own clock. */
  seenMonoMs: number;
}

function recordOf({ lease }: Pick<Machine, 'lease'>): Draft {
  return { kind: LEASE.name, id: 'job', fields: lease === undefined ? {} : { claim: lease } };
}

class World {
  machines: readonly Machine[];
  /** The delay of each message that is sent from now on. */
  delayMs = 0;
  takeovers = 0;
  #realMs = 0;
  #messages: { readonly to: Machine; readonly lease: Lease; readonly dueMs: number }[] = [];
  /** When each version was written, in real time. */
  readonly #writtenMs = new Map<Lease, number>();

  constructor(clocks: readonly Machine['clock'][]) {
    this.machines = clocks.map((clock, index) => {
      const node = `n${index}`;
      const leases = new Leases({ node, ttlMs: TTL_MS, stepMs: STEP_MS, sha256 });
      return { node, leases, clock, lease: undefined, seenMonoMs: 0 };
    });
  }

  stateOf(machine: Machine): LeaseState {
    return machine.leases.stateOf(recordOf(machine), this.#monoMs(machine));
  }

  request(machine: Machine, kind: LeaseRequest['kind']): void {
    const { leases, node, lease: before } = machine;
    const [record, monoMs] = [recordOf(machine), this.#monoMs(machine)];
    const at = `${this.#realMs.toString(16).padStart(12, '0')}-0000-${node}`;
    const snapshot = () => [this.stateOf(machine), leases.ageMs(record, monoMs), leases.nextMonoMs];
    const [state, observed] = [this.stateOf(machine), snapshot()];
    const effects = leases.step(monoMs, { kind, record, at });
    assert.equal(snapshot(), observed, 'a request changes nothing until its write is stored');
    assert.is(effects.length, kind in TRANSITIONS[state] ? 1 : 0, `${kind} when ${state}`);
    for (const effect of effects) {
      assert.ok(effect.kind === 'write');
      const lease = leaseOf(effect)!;
      assert.is(lease.node, node);
      assert.ok(lease.epoch >= (before?.epoch ?? 1), 'the epoch never goes back');
      assert.not(before && LATTICES.lease.leq(lease, before), 'a write beats what it replaces');
      if (kind === 'take-over') this.#checkTakeover(machine, lease);
      this.#writtenMs.set(lease, this.#realMs);
      this.#store(machine, lease);
      const dueMs = this.#realMs + this.delayMs;
      for (const to of this.machines) if (to !== machine) this.#messages.push({ to, lease, dueMs });
    }
  }

  /** Delivers messages and takes over on cue. With `isRenewing`, holders keep their leases. */
  pass(ms: number, isRenewing = false): void {
    for (const endMs = this.#realMs + ms; this.#realMs < endMs;) {
      this.#realMs += Math.min(TICK_MS, endMs - this.#realMs);
      const due = this.#messages.filter(({ dueMs }) => dueMs <= this.#realMs);
      this.#messages = this.#messages.filter(({ dueMs }) => dueMs > this.#realMs);
      for (const { to, lease } of due) this.#store(to, lease);
      const live = this.machines.map(({ node }) => node);
      for (const machine of this.machines) {
        if (isRenewing && this.stateOf(machine) === 'aging') this.request(machine, 'renew');
        const effects = machine.leases.step(this.#monoMs(machine), { kind: 'tick', live });
        if (effects.length === 0) continue;
        assert.ok('take-over' in TRANSITIONS[this.stateOf(machine)], 'only expired leases are due');
        this.request(machine, 'take-over');
      }
    }
  }

  #checkTakeover(machine: Machine, lease: Lease): void {
    const before = machine.lease!;
    this.takeovers++;
    assert.is(lease.epoch, before.epoch + 1);
    if (before.released) return;
    assert.ok(this.#monoMs(machine) - machine.seenMonoMs >= TTL_MS, 'it has waited for the TTL');
    const holder = this.machines.find(({ node }) => node === before.node);
    if (holder === undefined) return;
    const holderAgeMs = (this.#realMs - this.#writtenMs.get(before)!) * holder.clock.rate;
    assert.ok(holderAgeMs >= TTL_MS, "the TTL has also passed on the holder's clock");
    if (holder.lease === before) assert.not(mayAct(this.stateOf(holder)), 'the holder has stopped');
  }

  /** Merges a version. The machine sees every store, even of a version that it already has. */
  #store(machine: Machine, lease: Lease): void {
    const monoMs = this.#monoMs(machine);
    if (machine.lease === undefined || !LATTICES.lease.leq(lease, machine.lease)) {
      assert.ok(lease.epoch >= (machine.lease?.epoch ?? 1), 'a merge never lowers the epoch');
      machine.lease = lease;
      machine.seenMonoMs = monoMs;
    }
    machine.leases.step(monoMs, { kind: 'stored', record: recordOf(machine), isActive: true });
  }

  #monoMs({ clock }: Machine): number {
    return clock.startMs + this.#realMs * clock.rate;
  }
}

/** Any two rates differ by less than the 5 % that the state machine allows for. */
const clocks = fc.array(
  fc.record({
    startMs: fc.nat(1_000_000),
    rate: fc.constantFrom(0.98, 0.99, 1, 1.01, 1.02),
  }),
  { minLength: 2, maxLength: 4 },
);

const move = fc.record({
  machine: fc.nat(11),
  request: fc.constantFrom(...REQUESTS),
  delayMs: fc.oneof(fc.nat(STEP_MS), fc.nat(2 * TTL_MS)),
  pauseMs: fc.oneof(fc.nat(STEP_MS), fc.integer({ min: 0.9 * TTL_MS, max: 1.2 * TTL_MS })),
});
const moves = fc.array(move, { maxLength: 25, size: 'max' });

function play(world: World, script: readonly Move[]): void {
  for (const { machine, request, delayMs, pauseMs } of script) {
    world.delayMs = delayMs;
    world.request(world.machines[machine % world.machines.length]!, request);
    world.pass(pauseMs);
  }
}

type Move = typeof move extends fc.Arbitrary<infer T> ? T : never;

test('requests follow the table, takeovers wait for the TTL, and epochs never go back', async () => {
  let takeovers = 0;
  await fc.assert(
    fc.property(clocks, moves, (clocks, script) => {
      const world = new World(clocks);
      play(world, script);
      takeovers += world.takeovers;
    }),
    runs(200),
  );
  assert.ok(takeovers > 0);
});

test('once messages flow, exactly one node holds a lease that its holder abandoned', async () => {
  await fc.assert(
    fc.property(clocks, moves, fc.nat(STEP_MS), (clocks, script, delayMs) => {
      const world = new World(clocks);
      play(world, script);
      world.delayMs = delayMs;
      world.pass(2 * TTL_MS, true);
      const [crashed, ...survivors] = world.machines;
      world.request(crashed!, 'claim');
      world.machines = survivors;
      world.pass(3 * TTL_MS, true);
      const holders = survivors.filter((machine) => mayAct(world.stateOf(machine)));
      assert.is(holders.length, 1);
      for (const { lease } of survivors) assert.is(lease?.node, holders[0]!.node);
      const { takeovers } = world;
      world.pass(2 * TTL_MS, true);
      assert.is(world.takeovers, takeovers, 'a holder that renews keeps the lease');
    }),
    runs(100),
  );
});

test.run();
