// Mutants of the issuance log: counting and persisting votes, appending entries, and signing.
// The rules in sim/check/mutant.ts apply.

import { IssuanceLog } from '../../../core/features/issuance-log/issuance-log.ts';
import type { Json } from '../../../core/lib/json.ts';
import {
  asObject,
  everyNth,
  type Members,
  type Mutant,
  onEffect,
  onInput,
  patch,
  UNCHANGED,
} from '../../check/mutant.ts';
import type { Options } from '../../plan/options.ts';

const OPTIONS: Partial<Options> = { nodes: 3, logSecs: 1, ownershipTtlSecs: 5 };

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'does not persist a Paxos promise',
    what: 'a promise reaches the disk only once a batch is accepted',
    catchers: ['log-votes'],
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
    name: 'counts a rejection as a Paxos vote',
    what: 'every response from a voter is read as agreement',
    catchers: ['log-votes', 'log-majority', 'log-content'],
    seeds: 10,
    options: { ...OPTIONS, partitionsPerHour: 400, crashesPerHour: 200, faultSecs: 3 },
    build: onInput((input, { machine }) => {
      if (!('answer' in input) || input.method !== 'poll') return input;
      const { kind, place, epoch, batch } = input.body.question as Members;
      if (kind !== 'promise' && kind !== 'accept') return input;
      const ballot = { epoch: epoch!, node: machine.id };
      const accepted = kind === 'accept' ? { ...ballot, batch: batch! } : null;
      const votes = { place: place!, promised: ballot, accepted, forgottenFrom: null };
      return { ...input, answer: { ...(input.answer as Members), votes } };
    }),
  },
  {
    name: 'does not persist an accepted log batch',
    what: 'an accepted batch stays in memory until it is chosen',
    catchers: ['log-majority', 'log-content'],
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
    name: 'trusts its stored Paxos votes after a restore',
    what: 'the votes in the database count as complete, even if they come from a backup',
    catchers: ['log-content', 'log-consistency', 'log-majority', 'log-votes'],
    seeds: 10,
    options: {
      ...OPTIONS,
      restoresPerHour: 400,
      partitionsPerHour: 400,
      flowsPerHour: 2400,
      faultSecs: 2,
      livenessSecs: 900,
    },
    build: UNCHANGED,
    patches: [
      patch(IssuanceLog, 'begin', (real) => {
        return function (this: IssuanceLog, node, durable, signed) {
          const votes = { ...durable.votes, forgottenFrom: null };
          real.call(this, node, { ...durable, votes }, signed);
        };
      }),
    ],
  },
  {
    name: 'skips an entry when it catches up with the log',
    what: 'each batch that a node learns from a peer is missing its last entry',
    catchers: ['log-content', 'log-consistency'],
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
    catchers: ['log-consistency'],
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
    catchers: ['liveness: log-completeness'],
    seeds: 2,
    options: OPTIONS,
    build: UNCHANGED,
    patches: [
      patch(IssuanceLog, 'enqueue', (real) => {
        return function (this: IssuanceLog, serial, monoMs) {
          if (!/[0-3]$/.test(serial)) real.call(this, serial, monoMs);
        };
      }),
    ],
  },
];
