// Mutants of storage: acknowledged writes that are lost, state that a restart forgets or reuses,
// and stale reads. The rules in sim/check/mutant.ts apply.

import { keyText, type StoredRecord } from '../../core/crdt/record.ts';
import { CommitLog } from '../../core/runtime/commit-log.ts';
import { type StorageOperation, StorageWatchdog } from '../../core/runtime/storage-watchdog.ts';
import {
  everyNth,
  type Mutant,
  type Mutation,
  onCommit,
  onEffect,
  onStep,
  patch,
  type Step,
  UNCHANGED,
} from '../check/mutant.ts';
import type { Environment } from '../world/environment.ts';
import type { Machine } from '../world/machine.ts';
import type { Changes, DiskView } from '../world/observation.ts';

const CRASHES = { crashesPerHour: 600, faultSecs: 1 } as const;

export const STORAGE: readonly Mutant[] = [
  {
    name: 'responds before its commit is durable',
    what: 'the executor does not wait for commits',
    catchers: ['durable-before-visible'],
    seeds: 1,
    build: UNCHANGED,
    patches: [patch(CommitLog, 'isClean', () => () => true)],
  },
  {
    name: 'skips the fsync of its last commit',
    what: 'a crash undoes the last commit that was reported as durable',
    catchers: ['durability', 'dots'],
    seeds: 2,
    options: CRASHES,
    build: dropsSync,
  },
  {
    name: 'writes only half of a commit',
    what: 'every tenth commit loses the second half of its records',
    catchers: ['digests', 'durability', 'durable-before-visible', 'vector'],
    seeds: 1,
    build: (base) => {
      const isTorn = everyNth(10);
      return onCommit((apply, changes) => {
        const { records } = changes;
        const half = Math.ceil(records.length / 2);
        apply(isTorn() ? { ...changes, records: records.slice(0, half) } : changes);
      })(base);
    },
  },
  {
    name: 'ignores a failed commit',
    what: 'a failing disk drops a commit and reports it as durable',
    catchers: ['durable-before-visible', 'durability', 'vector'],
    seeds: 2,
    options: { diskFaultsPerHour: 600 },
    build: ignoresFailure,
  },
  {
    name: 'sets no deadline for storage operations',
    what: 'a node whose disk hangs stays ready',
    catchers: ['hung-disk'],
    seeds: 2,
    options: { diskHangsPerHour: 180, faultSecs: 120, safetySecs: 90, clients: 1 },
    build: UNCHANGED,
    patches: [patch(StorageWatchdog, 'check', () => () => {})],
  },
  {
    name: 'ignores a storage probe that finishes late',
    what: 'a node whose disk hung during a probe stays unready after the disk has recovered',
    catchers: ['hung-disk', 'liveness: nodes'],
    seeds: 4,
    options: {
      diskHangsPerHour: 180,
      faultSecs: 20,
      safetySecs: 120,
      clients: 1,
      flowsPerHour: 60,
      gossipIntervalMs: 5000,
    },
    build: UNCHANGED,
    patches: [
      patch(StorageWatchdog, 'watch', (real) => {
        return function <T>(
          this: StorageWatchdog,
          operation: StorageOperation,
          done: (result: T) => void,
        ) {
          const isIdleProbe = done.name === 'probed' && !this.isStalled;
          return real.call(this, operation, (result) => {
            if (!isIdleProbe || !this.isStalled) done(result as T);
          });
        };
      }),
    ],
  },
  {
    name: 'loses the replica metadata on restart',
    what: 'the records survive, but the version vector and all other metadata do not',
    catchers: [
      'watermarks',
      'convergence',
      'vector',
      'durability',
      'answers',
      'monotonicity-stored',
    ],
    seeds: 3,
    options: CRASHES,
    build: (base) => ({
      ...base,
      createNode: (machine, env) => {
        const gone = [...machine.disk.metadata.keys()].map((name) => [name, null] as const);
        if (machine.boot > 1) {
          machine.disk.apply({ records: [], forget: [], metadata: new Map(gone) });
        }
        return base.createNode(machine, env);
      },
    }),
  },
  {
    name: 'commits records without their metadata',
    what: 'a commit that has records leaves out the version vector and the digest',
    catchers: ['digests', 'durable-before-visible', 'vector'],
    seeds: 1,
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'persist' || effect.records.length === 0) return [effect];
      return [{ ...effect, metadata: new Map() }];
    }),
  },
  {
    name: 'reuses sequence numbers after a restart',
    what: 'a single node rewinds its sequence number by two',
    catchers: ['dots'],
    seeds: 2,
    options: { ...CRASHES, nodes: 1 },
    build: (base) => ({
      ...base,
      createNode: (machine, env) => {
        const seq = Number(machine.disk.metadata.get('replica/seq') ?? 0);
        const metadata = new Map([['replica/seq', String(Math.max(0, seq - 2))]]);
        if (machine.boot > 1) machine.disk.apply({ records: [], forget: [], metadata });
        return base.createNode(machine, env);
      },
    }),
  },
  {
    name: 'reuses its origin after a restore',
    what: 'every process of a node uses the boot number of the first',
    catchers: ['dots', 'vector', 'convergence'],
    seeds: 4,
    options: {
      livenessSecs: 900,
      ...CRASHES,
      nodes: 3,
      restoresPerHour: 200,
      ownershipTtlSecs: 10,
    },
    build: (base) => ({
      ...base,
      createNode: (machine, env) => {
        const { boot, index } = machine;
        const bytes: Environment['draws']['bytes'] = (count, of) => {
          return env.draws.bytes(count, of, index, boot);
        };
        const own = { boot: { value: 1 }, descriptor: { value: machine.descriptor } };
        const same = Object.create(machine, own) as Machine;
        const draws = { value: { bytes } };
        return base.createNode(same, Object.create(env, { draws }) as Environment);
      },
    }),
  },
  {
    name: 'reads stale rows',
    what: 'a load returns the previous version of each record',
    catchers: [
      'digests',
      'monotonicity-stored',
      'answers',
      'dots',
      'convergence',
      'liveness: clients',
    ],
    seeds: 2,
    options: { cacheRecords: 32 },
    build: onStep(readsStale),
  },
];

/** Returns the changes that roll back a commit. */
function inverse(disk: DiskView, { records, forget, metadata }: Changes): Changes {
  const keys = [...records, ...forget];
  const before = keys.map(({ kind, id }) => disk.get(kind, id));
  return {
    records: before.filter((record) => record !== undefined),
    forget: keys.filter((_, index) => before[index] === undefined),
    metadata: new Map([...metadata.keys()].map((name) => [name, disk.metadata.get(name) ?? null])),
  };
}

function dropsSync(base: Parameters<Mutation>[0]): ReturnType<Mutation> {
  const undo = new Map<number, () => void>();
  const watched = onCommit((apply, changes, { machine }) => {
    const back = inverse(machine.disk, changes);
    undo.set(machine.index, () => apply(back));
    apply(changes);
  })(base);
  let isWatched = false;
  return {
    ...watched,
    createNode: (machine, env) => {
      if (!isWatched) {
        isWatched = true;
        const died = env.died.bind(env);
        env.died = (node, downUs) => {
          undo.get(node)?.();
          undo.delete(node);
          died(node, downUs);
        };
      }
      return watched.createNode(machine, env);
    },
  };
}

function ignoresFailure(base: Parameters<Mutation>[0]): ReturnType<Mutation> {
  const failing = new Set<number>();
  const known = new Set<Machine>();
  const dropping = onCommit((apply, changes, { machine }) => {
    if (failing.delete(machine.index)) return;
    apply(changes);
  })(base);
  return {
    ...dropping,
    createNode: (machine, env) => {
      if (!known.has(machine)) {
        known.add(machine);
        Object.defineProperty(machine, 'diskFails', {
          get: () => false,
          set: (fails: boolean) => {
            if (fails) failing.add(machine.index);
          },
        });
      }
      return dropping.createNode(machine, env);
    },
  };
}

function readsStale(step: Step): Step {
  const current = new Map<string, StoredRecord>();
  const before = new Map<string, StoredRecord>();
  const stale = <T extends StoredRecord | undefined>(record: T): T => {
    return record === undefined ? record : ((before.get(keyText(record)) as T) ?? record);
  };
  return (now, input) => {
    const effects = step(
      now,
      input.kind !== 'loaded'
        ? input
        : {
            ...input,
            loaded: {
              records: input.loaded.records.map(stale),
              selections: input.loaded.selections.map((rows) => rows.map(stale)),
              ranges: input.loaded.ranges,
            },
          },
    );
    for (const effect of effects) {
      if (effect.kind !== 'persist') continue;
      for (const record of effect.records) {
        const last = current.get(keyText(record));
        if (last !== undefined) before.set(keyText(record), last);
        current.set(keyText(record), record);
      }
    }
    return effects;
  };
}
