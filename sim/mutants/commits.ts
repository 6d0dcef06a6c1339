// Mutants for the checkers of individual writes and commits, of stale responses, and of storms.
// Most of these defects heal themselves or cost only time, so the end of a run does not show them.
// The rules in sim/check/mutant.ts apply.

import { HLC_ZERO, nextTimestamp } from '../../core/crdt/hlc.ts';
import { LATTICES, type Lease } from '../../core/crdt/lattice.ts';
import { ExpiryClock } from '../../core/gossip/clocks/expiry-clock.ts';
import { ReportedClocks } from '../../core/gossip/clocks/reported-clocks.ts';
import { Barrier } from '../../core/gossip/consistency/barrier.ts';
import { Peers } from '../../core/gossip/links/peers.ts';
import { Leases } from '../../core/lease/leases.ts';
import type { Json } from '../../core/lib/json.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import type { Input } from '../../core/modules.ts';
import { State } from '../../core/runtime/state.ts';
import {
  asObject,
  everyNth,
  incomingDelta,
  type Mutant,
  type Mutation,
  onDeltaSent,
  onEffect,
  onRecord,
  onStep,
  type Patch,
  patch,
  UNCHANGED,
} from '../check/mutant.ts';
import type { Options } from '../plan/options.ts';
import { AHEAD, SEEN } from '../world/disk.ts';

/** Long enough for two sweeps: the first only reports the node's expiry clock to its peers. */
const SWEEPING: Partial<Options> = { safetySecs: 1300, flowsPerHour: 30, gossipIntervalMs: 30_000 };
/** A sync is nearly always in flight. */
const BARRIERS: Partial<Options> = { delayUs: 100_000, gossipIntervalMs: 200, flowsPerHour: 3600 };

export const COMMITS: readonly Mutant[] = [
  {
    name: 'does not store some digest updates',
    what: 'every seventh digest update is left out of its commit, and the next one hides that',
    catchers: ['digests'],
    seeds: 1,
    build: withoutMetadata('replica/digest/', () => everyNth(7)),
  },
  {
    name: 'does not store the dots beyond its vector',
    what: 'after a partial delta, the metadata does not show that orphans may exist',
    catchers: ['watermarks'],
    seeds: 1,
    options: { pageRecords: 2 },
    build: withoutMetadata(AHEAD),
  },
  {
    name: 'drops its previous origin from the vector at startup',
    what: 'the first commit of a process omits the sequence number of the previous origin',
    catchers: ['watermarks'],
    seeds: 2,
    options: { crashesPerHour: 400 },
    build: withoutMetadata(SEEN, () => (input) => input.kind === 'boot'),
  },
  {
    name: 'purges tombstones before their TTL',
    what: 'the expiry clock is a week ahead',
    workload: 'kv',
    catchers: ['tombstones'],
    seeds: 1,
    options: SWEEPING,
    build: UNCHANGED,
    patches: [expiryClockAhead(7 * DAY_MS)],
  },
  {
    name: 'does not raise the GC watermark after a purge',
    what: 'the watermark is left out of the commit that removes the tombstones',
    workload: 'kv',
    catchers: ['tombstones'],
    seeds: 1,
    options: { ...SWEEPING, tombstoneTtlSecs: 60 },
    build: withoutMetadata('replica/floor/'),
    patches: [expiryClockAhead(0)],
  },
  {
    name: 'purges tombstones by its own clock alone',
    what: 'a node whose clock is ahead purges tombstones that have not expired on its peers',
    workload: 'kv',
    catchers: ['expiry-votes'],
    seeds: 3,
    options: {
      nodes: 3,
      safetySecs: 120,
      skewMs: 600_000,
      tombstoneTtlSecs: 20,
      sweepIntervalMs: 2000,
      sweepCautionMs: 9000,
    },
    build: UNCHANGED,
    patches: [patch(ReportedClocks, 'agreedMs', () => (ownMs) => ownMs)],
  },
  {
    name: 'keeps the local status in a merge',
    what: 'all other fields of the peer’s version are merged',
    catchers: ['merges'],
    seeds: 1,
    build: onRecord((record, input, { machine }) => {
      const status =
        incomingDelta(input) && machine.disk.get(record.kind, record.id)?.fields['status'];
      return status ? { ...record, fields: { ...record.fields, status } } : record;
    }),
  },
  {
    name: 'gives a lease to the later of two claims',
    what: 'the lattice itself is wrong on every node, so the nodes still converge',
    workload: 'kv',
    catchers: ['monotonicity-stored', 'vector'],
    seeds: 3,
    options: { nodes: 3, flowsPerHour: 3600, ownershipTtlSecs: 2, delayUs: 500_000 },
    build: UNCHANGED,
    patches: [laterClaimWins],
  },
  {
    name: 'takes timestamps from the wall clock alone',
    what: 'a write can get an earlier timestamp than one that its node has merged',
    workload: 'kv',
    catchers: ['timestamps'],
    seeds: 2,
    options: { skewMs: 2_000 },
    build: UNCHANGED,
    patches: [
      patch(State, 'nextTimestamp', () => {
        return function (this: State<never>) {
          const { node } = this.options as { readonly node: string };
          return nextTimestamp(HLC_ZERO, this.now.wallMs, node)[0];
        };
      }),
    ],
  },
  {
    name: 'skips an epoch when it claims a lease',
    what: 'the claim would beat an earlier concurrent one',
    catchers: ['lease-epochs'],
    seeds: 1,
    build: UNCHANGED,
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
    name: 'sends a wrong digest in a delta',
    what: 'equal replicas look diverged, and a needless full sync finds nothing',
    catchers: ['self-repair'],
    seeds: 1,
    build: onDeltaSent((page) => {
      const complete = asObject(page['complete']);
      const digest = { ...asObject(complete?.['digest']), sum: '1'.repeat(32) };
      return complete === undefined ? page : { ...page, complete: { ...complete, digest } };
    }),
  },
  {
    name: 'counts an in-flight sync toward a new barrier',
    what: 'the response may have been built before the client’s write',
    catchers: ['history'],
    seeds: 6,
    options: BARRIERS,
    build: UNCHANGED,
    patches: [
      patch(Barrier, 'begin', (real) => {
        return function (this: Barrier, monoMs, coverage, peers) {
          real.call(this, monoMs, coverage, peers, peers);
        };
      }),
    ],
  },
  {
    name: 'syncs again after every complete delta',
    what: 'a node sends its next sync request immediately',
    workload: 'kv',
    catchers: ['storms'],
    seeds: 1,
    options: { flowsPerHour: 60 },
    build: UNCHANGED,
    patches: [
      patch(Peers, 'synced', (real) => {
        return function (this: Peers, synced, monoMs, out) {
          const result = { ...synced.result, followUp: 'again' } as const;
          real.call(this, { ...synced, result }, monoMs, out);
        };
      }),
    ],
  },
  {
    name: 'reschedules its timer with no delay',
    what: 'each tick schedules the next one immediately, so virtual time stops',
    catchers: ['storms'],
    seeds: 1,
    build: onStep((step) => (now, input) => {
      const effects = step(now, input);
      return input.kind === 'tick' ? [...effects, { kind: 'wake', monoMs: now.monoMs }] : effects;
    }),
  },
];

/** Leaves metadata with this prefix out of commits. `when` is called at every start. */
function withoutMetadata(
  prefix: string,
  when: () => (input: Input) => boolean = () => () => true,
): Mutation {
  return onEffect(() => {
    const isDue = when();
    return (effect, input) => {
      if (effect.kind !== 'persist') return [effect];
      const kept = [...effect.metadata].filter(([name]) => !name.startsWith(prefix));
      const isDropped = kept.length < effect.metadata.size && isDue(input);
      return [isDropped ? { ...effect, metadata: new Map(kept) } : effect];
    };
  });
}

/** Sets the expiry clock ahead, and also skips its initial waiting period. */
function expiryClockAhead(byMs: number): Patch {
  return patch(ExpiryClock, 'read', () => (now) => now.wallMs + byMs);
}

function laterClaimWins(): () => void {
  const { lease } = LATTICES;
  const real = { ...lease };
  lease.leq = (a: Json, b: Json) => {
    const x = a as Lease;
    const y = b as Lease;
    const areRivals = x.epoch === y.epoch && x.claimedAt !== y.claimedAt;
    return areRivals ? x.claimedAt < y.claimedAt : real.leq(a, b);
  };
  lease.join = (a, b) => (lease.leq(a, b) ? b : a);
  return () => Object.assign(lease, real);
}
