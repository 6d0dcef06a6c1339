// Mutants of expiry and tombstones: records that are removed too early, or come back.

import { DeltaMerge } from '../../core/crdt/delta-merge.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import { ExpiryClock } from '../../core/gossip/clocks/expiry-clock.ts';
import { ReportedClocks } from '../../core/gossip/clocks/reported-clocks.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import type { Effect } from '../../core/modules.ts';
import {
  everyNth,
  type Mutant,
  onStep,
  type Patch,
  type ProcessContext,
  patch,
  type Step,
  withoutMetadata,
} from '../check/mutant.ts';
import type { Options } from '../plan/options.ts';

/** Long enough for two sweeps: the first only reports the node's expiry clock to its peers. */
const SWEEPING: Partial<Options> = { safetySecs: 1300, flowsPerHour: 30, gossipIntervalMs: 30_000 };

export const DELETIONS: readonly Mutant[] = [
  {
    name: 'deletes orders and authorizations before they expire',
    what: 'every tenth tick deletes up to three of them',
    violates: 'nothing acknowledged is lost',
    seeds: 1,
    build: onStep(expiresEarly),
  },
  {
    name: 'resurrects swept records',
    what: 'a swept record is stored again with the next commit',
    violates: 'a deleted record never comes back',
    seeds: 2,
    options: {
      safetySecs: 300_000,
      flowsPerHour: 1,
      gossipIntervalMs: 600_000,
      livenessSecs: 7200,
    },
    build: onStep(resurrects),
  },
  {
    name: 'purges tombstones before their TTL',
    what: 'the expiry clock is a week ahead',
    violates: 'a tombstone is kept for its TTL',
    seeds: 1,
    workload: 'kv',
    options: SWEEPING,
    patches: [expiryClockAhead(7 * DAY_MS)],
  },
  {
    name: 'does not raise the GC watermark after a purge',
    what: 'the watermark is left out of the commit that removes the tombstones',
    violates: 'the vector and the GC watermark cover every purged tombstone',
    seeds: 1,
    workload: 'kv',
    options: { ...SWEEPING, tombstoneTtlSecs: 60 },
    build: withoutMetadata('replica/floor/'),
    patches: [expiryClockAhead(0)],
  },
  {
    name: 'purges tombstones by its own clock alone',
    what: 'a node whose clock is ahead purges tombstones that have not expired on its peers',
    violates: 'nothing is collected before it is due on the clock of every live member',
    seeds: 3,
    workload: 'kv',
    options: {
      nodes: 3,
      safetySecs: 120,
      skewMs: 600_000,
      tombstoneTtlSecs: 20,
      sweepIntervalMs: 2000,
      sweepCautionMs: 9000,
    },
    patches: [patch(ReportedClocks, 'agreedMs', () => (ownMs) => ownMs)],
  },
  {
    name: 'treats a row that a peer has lost as deleted',
    what: 'no manifest is stored, and a key scan proves deletions at any GC watermark',
    violates: 'only deleted records are removed',
    seeds: 20,
    // Only a full sync has a key scan, so the sketches must be too small.
    options: { damagesPerHour: 900, operatorsPerHour: 3600, faultSecs: 1, sketchWidth: 1 },
    build: withoutMetadata('manifest/'),
    patches: [patch(DeltaMerge, 'isBehind', () => () => true)],
  },
];

function expiresEarly(step: Step, { machine }: ProcessContext): Step {
  const isDue = everyNth(10);
  return (now, input) => {
    const effects = step(now, input);
    if (input.kind !== 'tick' || !isDue()) return effects;
    const limit = 3;
    const orders = machine.disk.select({ kind: 'order', limit });
    const forget = [...orders, ...machine.disk.select({ kind: 'authorization', limit })];
    return [
      ...effects,
      { kind: 'persist', records: [], forget: forget.slice(0, limit), metadata: new Map() },
    ];
  };
}

function resurrects(step: Step, { machine }: ProcessContext): Step {
  let swept: StoredRecord[] = [];
  return (now, input) => {
    return step(now, input).map((effect): Effect => {
      if (effect.kind !== 'persist') return effect;
      const back = swept.splice(0);
      const gone = effect.forget.map(({ kind, id }) => machine.disk.get(kind, id));
      swept = gone.filter((record) => record !== undefined);
      return { ...effect, records: [...effect.records, ...back] };
    });
  };
}

/** Sets the expiry clock ahead, and also skips its initial waiting period. */
function expiryClockAhead(byMs: number): Patch {
  return patch(ExpiryClock, 'read', () => (now) => now.wallMs + byMs);
}
