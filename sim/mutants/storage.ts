// Mutants of storage: incomplete commits, hung disks, and state that a restart forgets or reuses.

import { CommitLog } from '../../core/runtime/commit-log.ts';
import { type StorageOperation, StorageWatchdog } from '../../core/runtime/storage-watchdog.ts';
import { originOf } from '../check/explanation.ts';
import { type Mutant, onEffect, onRecord, patch, withoutMetadata } from '../check/mutant.ts';
import { AHEAD, SEEN } from '../world/disk.ts';

const CRASHES = { crashesPerHour: 600, faultSecs: 1 } as const;

export const STORAGE: readonly Mutant[] = [
  {
    name: 'responds before its commit is durable',
    what: 'the executor does not wait for commits',
    violates: 'nothing leaves a node before it is durable',
    seeds: 1,
    patches: [patch(CommitLog, 'isClean', () => () => true)],
  },
  {
    name: 'sets no deadline for storage operations',
    what: 'a node whose disk hangs stays ready',
    violates: 'a node whose disk hangs is not ready',
    seeds: 2,
    options: { diskHangsPerHour: 180, faultSecs: 120, safetySecs: 90, clients: 1 },
    patches: [patch(StorageWatchdog, 'check', () => () => {})],
  },
  {
    name: 'ignores a storage probe that finishes late',
    what: 'a node whose disk hung during a probe stays unready after the disk has recovered',
    violates: 'a node returns to service when its disk recovers',
    seeds: 4,
    options: {
      diskHangsPerHour: 180,
      faultSecs: 20,
      safetySecs: 120,
      clients: 1,
      flowsPerHour: 60,
      gossipIntervalMs: 5000,
    },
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
    name: 'commits records without their metadata',
    what: 'a commit that has records leaves out the version vector and the digest',
    violates: 'the stored digest matches the stored records',
    seeds: 1,
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'persist' || effect.records.length === 0) return [effect];
      return [{ ...effect, metadata: new Map() }];
    }),
  },
  {
    name: 'reuses sequence numbers after a restart',
    what: 'a single node rewinds its sequence number by two',
    violates: 'no dot is used twice',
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
    name: 'does not store the dots beyond its vector',
    what: 'after a partial delta, the metadata does not show that orphans may exist',
    violates: 'a node tracks the dot of every record that it holds',
    seeds: 1,
    options: { pageRecords: 2 },
    build: withoutMetadata(AHEAD),
  },
  {
    name: 'drops its previous origin from the vector at startup',
    what: 'the first commit of a process omits the sequence number of the previous origin',
    violates: 'vectors and watermarks never go back',
    seeds: 2,
    options: { crashesPerHour: 400 },
    build: withoutMetadata(SEEN, (input) => input.kind === 'boot'),
  },
  {
    name: 'marks an order valid without storing its certificate',
    what: "the certificate's record is left out of the commit",
    violates: 'sequence numbers have no gaps',
    seeds: 1,
    build: onRecord((record, _, { machine }) => {
      const isOwn = record.dot.origin === originOf(machine.disk);
      return record.kind === 'certificate' && isOwn ? undefined : record;
    }),
  },
  {
    name: "drops an order's CSR when it adds the certificate",
    what: 'the write replaces the record with one that is missing a field',
    violates: 'a stored record never regresses',
    seeds: 1,
    build: onRecord((record) => {
      if (record.kind !== 'order' || record.fields['certificate'] === undefined) return record;
      const { csr: _, ...fields } = record.fields;
      return { ...record, fields };
    }),
  },
];
