// Mutants of lease claims and takeovers.

import type { Lease } from '../../core/crdt/lattice.ts';
import { type Draft, keyText } from '../../core/crdt/record.ts';
import { Leases, mayTakeOver } from '../../core/lease/leases.ts';
import { done } from '../../core/runtime/result.ts';
import { type Mutant, onEffect, type Patch, patch } from '../check/mutant.ts';

const REISSUES = { sticky: 0, crashesPerHour: 1200, faultSecs: 1, flowsPerHour: 2400 } as const;
/** Clients use any node, so they often send another node's nonce. */
const ANYWHERE = { sticky: 0, flowsPerHour: 2400 } as const;

export const LEASES: readonly Mutant[] = [
  {
    name: 'skips an epoch when it claims a lease',
    what: 'the claim would beat an earlier concurrent one',
    violates: 'a claim takes the next epoch, and only its holder changes it',
    seeds: 1,
    patches: [
      patch(Leases, 'step', (real) => {
        return function (this: Leases, monoMs, input) {
          return real.call(this, monoMs, input).map((effect) => {
            if (effect.kind !== 'write' || input.kind !== 'claim') return effect;
            const [[field, lease]] = Object.entries(effect.fields) as [[string, Lease]];
            return { ...effect, fields: { [field]: { ...lease, epoch: lease.epoch + 1 } } };
          });
        };
      }),
    ],
  },
  {
    name: 'takes over work before its lease expires',
    what: 'nodes use a lease TTL of one second instead of the configured ten',
    violates: 'no node takes over work before its lease expires',
    seeds: 40,
    options: { ...REISSUES, faultSecs: 8, ownershipTtlSecs: 10 },
    build: (base) => ({
      ...base,
      createNode: (machine, env) => {
        const hasty = { ...env.options, ownershipTtlSecs: 1 };
        return base.createNode(machine, Object.create(env, { options: { value: hasty } }));
      },
    }),
  },
  {
    name: 'runs singleton jobs on every node',
    what: 'every node is reported as the holder of the jobs lease',
    violates: 'only the lease holder starts the work',
    seeds: 2,
    options: { operatorsPerHour: 1800 },
    build: onEffect(() => (effect) => {
      const isDuty =
        effect.kind === 'result' && effect.result.ok && 'isOurs' in effect.result.value;
      return [isDuty ? { ...effect, result: done({ isOurs: true }) } : effect];
    }),
  },
  {
    name: 'writes a result after losing the lease',
    what: 'a node stores the result of work that another node has taken over',
    violates: 'only the lease holder stores a failure',
    seeds: 24,
    options: { ...ANYWHERE, ownershipTtlSecs: 7, serverFailPpm: 950_000 },
    patches: [
      patch(Leases, 'stateOf', (real) => {
        return function (this: Leases, record, monoMs) {
          const state = real.call(this, record, monoMs);
          return state === 'foreign' ? 'free' : state === 'overdue' ? 'held' : state;
        };
      }),
    ],
  },
  {
    name: 'stops the scan for expired leases at a live one',
    what: 'leases stay in the order first seen, so a renewed lease hides expired ones',
    violates: 'work is taken over once its lease has expired',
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
    patches: [stoppingAtLiveLease()],
  },
  {
    name: 'renews a named lease only once it has expired',
    what: 'the holder loses its lease for a while in every TTL',
    violates: 'a named lease is claimed and renewed on time',
    seeds: 2,
    workload: 'kv',
    options: { ownershipTtlSecs: 10, flowsPerHour: 3600 },
    patches: [
      patch(Leases, 'stateOf', (real) => {
        return function (this: Leases, record, monoMs) {
          const state = real.call(this, record, monoMs);
          return state === 'aging' ? 'held' : state;
        };
      }),
    ],
  },
];

function stoppingAtLiveLease(): Patch {
  return patch(Leases, 'step', (real) => {
    const orders = new WeakMap<Leases, Map<string, Draft>>();
    return function (this: Leases, monoMs, input) {
      const order = orders.getOrInsert(this, new Map());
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
