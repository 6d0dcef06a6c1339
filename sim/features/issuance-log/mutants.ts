// Mutants of the issuance log: persisting votes, appending entries, and signing.

import { IssuanceLog } from '../../../core/features/issuance-log/issuance-log.ts';
import type { Json } from '../../../core/lib/json.ts';
import { asObject, everyNth, type Mutant, onEffect, onInput, patch } from '../../check/mutant.ts';
import type { Options } from '../../plan/options.ts';

const OPTIONS: Partial<Options> = { nodes: 3, logSecs: 1, ownershipTtlSecs: 5 };

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'does not persist a Paxos promise',
    what: 'a promise reaches the disk only once a batch is accepted',
    violates: 'a batch is proposed only after a majority has promised its ballot',
    seeds: 2,
    options: { nodes: 3, logSecs: 1 },
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'persist' || effect.local === undefined) return [effect];
      const local = effect.local.filter(({ kind, fields }) => {
        const votes = kind === 'log.votes' ? asObject(fields['votes']) : undefined;
        return votes === undefined || votes['promised'] === null || votes['accepted'] !== null;
      });
      return [{ ...effect, local }];
    }),
  },
  {
    name: 'does not persist an accepted log batch',
    what: 'an accepted batch stays in memory until it is chosen',
    violates: 'a signed log entry is on a majority of disks',
    seeds: 2,
    options: OPTIONS,
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'persist' || effect.local === undefined) return [effect];
      const local = effect.local.filter(({ kind, fields }) => {
        return kind !== 'log.votes' || asObject(fields['votes'])!['accepted'] === null;
      });
      return [{ ...effect, local }];
    }),
  },
  {
    name: 'skips an entry when it catches up with the log',
    what: 'each batch that a node learns from a peer is missing its last entry',
    violates: 'each log index has the same entry on all nodes',
    seeds: 3,
    options: { ...OPTIONS, crashesPerHour: 200 },
    build: onInput((input) => {
      if (!('answer' in input) || input.method !== 'poll') return input;
      const answer = asObject(input.answer);
      const batch = asObject(answer?.['batch']);
      const entries = batch?.['entries'] as readonly Json[] | undefined;
      if (entries === undefined || entries.length < 2) return input;
      const shorter = { ...batch, entries: entries.slice(0, -1) };
      return { ...input, answer: { ...answer, batch: shorter } };
    }),
  },
  {
    name: 'signs the wrong hash for the issuance log',
    what: 'every third signature covers a hash with one bit flipped',
    violates: 'a checkpoint is consistent with every later one',
    seeds: 2,
    options: OPTIONS,
    build: onEffect(() => {
      const isDue = everyNth(3);
      return (effect) => {
        if (effect.kind !== 'sign-log' || !isDue()) return [effect];
        const hash = effect.order.hash.with(0, effect.order.hash[0]! ^ 1);
        return [{ ...effect, order: { ...effect.order, hash } }];
      };
    }),
  },
  {
    name: 'leaves some certificates out of the issuance log',
    what: 'serial numbers that end with 0, 1, 2 or 3 are skipped',
    violates: 'the cluster recovers after the faults end',
    unsettles: 'log-completeness',
    seeds: 2,
    options: { ...OPTIONS, nodes: 1, safetySecs: 20, livenessSecs: 60 },
    patches: [
      patch(IssuanceLog, 'enqueue', (real) => {
        return function (this: IssuanceLog, serial, monoMs) {
          if (!/[0-3]$/.test(serial)) real.call(this, serial, monoMs);
        };
      }),
    ],
  },
];
