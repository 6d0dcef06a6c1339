// Mutants of lease renewal and takeover.

import { type Draft, keyText } from '../../core/crdt/record.ts';
import { Leases, leaseOf, mayTakeOver } from '../../core/lease/leases.ts';
import { type Mutant, type Patch, patch, UNCHANGED } from '../check/mutant.ts';

export const LEASES: readonly Mutant[] = [
  {
    name: 'stops the scan for expired leases at a live one',
    what: 'leases stay in the order first seen, so a renewed lease hides expired ones',
    catchers: ['takeovers'],
    seeds: 8,
    options: {
      nodes: 3,
      ownershipTtlSecs: 6,
      gossipIntervalMs: 250,
      operatorsPerHour: 1800,
      serverFailPpm: 500_000,
      crashesPerHour: 400,
      faultSecs: 20,
    },
    build: UNCHANGED,
    patches: [stoppingAtLiveLease()],
  },
  {
    name: 'resumes work after a restart without renewing its lease',
    what: 'a new process relies on the lease on its disk, whose age it cannot know',
    catchers: ['leases'],
    seeds: 4,
    options: { serverFailPpm: 500_000, crashesPerHour: 1200, faultSecs: 1 },
    build: UNCHANGED,
    patches: [skippingFirstRenewal()],
  },
];

function stoppingAtLiveLease(): Patch {
  return patch(Leases, 'step', (real) => {
    const orders = new WeakMap<Leases, Map<string, Draft>>();
    return function (this: Leases, monoMs, input) {
      const order = orders.get(this) ?? new Map<string, Draft>();
      orders.set(this, order);
      if (input.kind === 'removed') order.delete(keyText(input.key));
      if (input.kind === 'stored') {
        if (input.isActive) order.set(keyText(input.record), input.record);
        else order.delete(keyText(input.record));
      }
      return real.call(this, monoMs, input).filter((effect) => {
        if (effect.kind !== 'expired') return true;
        const key = keyText(effect.key);
        const [stop] = [...order].find(([other, record]) => {
          return other === key || !mayTakeOver(this.stateOf(record, monoMs));
        })!;
        return stop === key;
      });
    };
  });
}

/** Skips the write when a process renews a lease that it is not watching yet. */
function skippingFirstRenewal(): Patch {
  return patch(Leases, 'step', (real) => {
    return function (this: Leases, monoMs, input) {
      if (input.kind === 'renew' && leaseOf(input.record) !== undefined) {
        const { record } = input;
        const isWatched = this.own.some((key) => keyText(key) === keyText(record));
        if (!isWatched && this.stateOf(record, monoMs) === 'held') {
          real.call(this, monoMs, { kind: 'stored', record, isActive: true });
          return [{ kind: 'write', fields: {} }];
        }
      }
      return real.call(this, monoMs, input);
    };
  });
}
