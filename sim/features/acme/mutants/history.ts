// Mutants that break monotonicity: a revoked, deactivated, decided or finished record returns to an
// earlier state, or vanishes. The rules in sim/check/mutant.ts apply.

import { keyText, type StoredRecord } from '../../../../core/crdt/record.ts';
import type { Effect } from '../../../../core/modules.ts';
import {
  asObject,
  everyNth,
  incomingDelta,
  type Members,
  type Mutant,
  type Mutation,
  onRecord,
  onStep,
  type Persist,
  type ProcessContext,
  type Step,
} from '../../../check/mutant.ts';

export const HISTORY: readonly Mutant[] = [
  {
    name: 'overwrites a revocation with the earlier version',
    what: 'the next tick after a revocation persists the certificate as it was before',
    catchers: ['monotonicity-stored', 'crl'],
    seeds: 2,
    failure: 1,
    build: writesBack('certificate', 'revoked'),
  },
  {
    name: 'overwrites newer rows with a periodic snapshot',
    what: 'every twentieth tick rewrites all rows as they were twenty ticks earlier',
    catchers: ['monotonicity-stored', 'history'],
    seeds: 1,
    failure: 2,
    build: persistsPeriodically,
  },
  {
    name: 'resets the timestamps of rows on restart',
    what: 'at startup, every register gets the creation timestamp of its record',
    catchers: ['monotonicity-stored', 'dots'],
    seeds: 4,
    failure: 3,
    options: { crashesPerHour: 600, faultSecs: 1 },
    build: onStep(restamps),
  },
  {
    name: 'reactivates a deactivated account',
    what: 'the next tick after a deactivation persists the account as it was before',
    catchers: ['monotonicity-stored', 'history', 'answers'],
    seeds: 4,
    build: writesBack('account', 'deactivated'),
  },
  {
    name: 'overwrites records instead of merging them',
    what: "a peer's version of a record replaces the local one instead of being joined with it",
    catchers: ['monotonicity-stored', 'vector', 'dots'],
    seeds: 6,
    options: { nodes: 3, sticky: 0 },
    build: onStep(replacesAtMerge),
  },
  {
    name: 'deletes orders and authorizations before they expire',
    what: 'every tenth tick deletes up to three of them',
    catchers: ['durability', 'vector', 'resurrection', 'durable-before-visible'],
    seeds: 1,
    build: onStep(expiresEarly),
  },
  {
    name: 'resurrects swept records',
    what: 'a swept record is stored again with the next commit',
    catchers: ['resurrection'],
    seeds: 2,
    failure: 4,
    options: {
      safetySecs: 300_000,
      flowsPerHour: 1,
      gossipIntervalMs: 600_000,
      livenessSecs: 7200,
    },
    build: onStep(resurrects),
  },
  {
    name: "drops an order's CSR when it adds the certificate",
    what: 'the write replaces the record with one that is missing a field',
    catchers: ['monotonicity-stored'],
    seeds: 1,
    build: onRecord((record) => {
      if (record.kind !== 'order' || record.fields['certificate'] === undefined) return record;
      const { csr: _, ...fields } = record.fields;
      return { ...record, fields };
    }),
  },
  {
    name: 'acknowledges a contact change without storing it',
    what: 'an account is always stored with its first contacts',
    catchers: ['history', 'answers', 'durability'],
    seeds: 2,
    build: onStep(keepsContacts),
  },
];

/** Once a record of this kind reaches `status`, its previous version is written again. */
function writesBack(kind: string, status: string): Mutation {
  return onStep((step) => {
    const before = new Map<string, StoredRecord>();
    let back: StoredRecord[] = [];
    return (now, input) => {
      const effects = step(now, input);
      const written = input.kind === 'tick' ? back.splice(0) : [];
      for (const record of recordsOf(effects)) {
        if (record.kind !== kind) continue;
        const last = before.get(record.id);
        if (record.fields['status'] !== status) before.set(record.id, record);
        else if (last !== undefined) back = [...back, { ...last, dot: record.dot }];
      }
      return written.length === 0 ? effects : [...effects, persistOf(written)];
    };
  });
}

function persistsPeriodically(base: Parameters<Mutation>[0]): ReturnType<Mutation> {
  return onStep((step) => {
    const isDue = everyNth(20);
    const current = new Map<string, StoredRecord>();
    let old: readonly StoredRecord[] = [];
    return (now, input) => {
      const effects = step(now, input);
      for (const record of recordsOf(effects)) current.set(keyText(record), record);
      if (input.kind !== 'tick' || !isDue()) return effects;
      const written = old;
      old = [...current.values()];
      return [...effects, persistOf(written)];
    };
  })(base);
}

function restamps(step: Step, { machine }: ProcessContext): Step {
  return (now, input) => {
    const effects = step(now, input);
    if (input.kind !== 'boot' || machine.boot === 1) return effects;
    const stamped = [...machine.disk.records()].map(restamped);
    return [...effects, persistOf(stamped)];
  };
}

function restamped(record: StoredRecord): StoredRecord {
  const at = asObject(record.fields['made'])?.['at'];
  if (at === undefined) return record;
  const fields = Object.entries(record.fields).map(([name, value]) => {
    const register = asObject(value);
    const isLast = register !== undefined && 'version' in register && 'at' in register;
    return [name, isLast ? { ...register, version: 1, at } : value];
  });
  return { ...record, fields: Object.fromEntries(fields) as Members };
}

function replacesAtMerge(step: Step, { machine }: ProcessContext): Step {
  return (now, input) => {
    const effects = step(now, input);
    const page = incomingDelta(input);
    if (page === undefined) return effects;
    const theirs = (page['records'] as readonly unknown[]).flatMap((entry) => {
      const [kind, id, origin, seq, fields] = entry as [string, string, string, number, Members];
      const isHeld = machine.disk.get(kind, id) !== undefined;
      return isHeld ? [{ kind, id, dot: { origin, seq }, fields }] : [];
    });
    return theirs.length === 0 ? effects : [...effects, persistOf(theirs)];
  };
}

function expiresEarly(step: Step, { machine }: ProcessContext): Step {
  const isDue = everyNth(10);
  return (now, input) => {
    const effects = step(now, input);
    if (input.kind !== 'tick' || !isDue()) return effects;
    const limit = 3;
    const orders = machine.disk.select({ kind: 'order', limit });
    const forget = [...orders, ...machine.disk.select({ kind: 'authorization', limit })];
    return [...effects, { ...persistOf([]), forget: forget.slice(0, limit) }];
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

function keepsContacts(step: Step): Step {
  const first = new Map<string, Members[string]>();
  const kept = (record: StoredRecord): StoredRecord => {
    const { contact } = record.fields;
    if (record.kind !== 'account' || contact === undefined) return record;
    if (!first.has(record.id)) first.set(record.id, contact);
    return { ...record, fields: { ...record.fields, contact: first.get(record.id)! } };
  };
  return (now, input) => {
    return step(now, input).map((effect): Effect => {
      return effect.kind === 'persist' ? { ...effect, records: effect.records.map(kept) } : effect;
    });
  };
}

function recordsOf(effects: readonly Effect[]): readonly StoredRecord[] {
  return effects.flatMap((effect) => (effect.kind === 'persist' ? effect.records : []));
}

function persistOf(records: readonly StoredRecord[]): Persist {
  return { kind: 'persist', records, forget: [], metadata: new Map() };
}
