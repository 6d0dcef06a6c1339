// Mutants that acknowledge a write before a second disk has it. The rules in sim/check/mutant.ts apply.

import { Acknowledgements } from '../../core/gossip/consistency/acknowledgements.ts';
import { Transaction } from '../../core/runtime/transaction.ts';
import { type Mutant, onEffect, onStep, patch, UNCHANGED } from '../check/mutant.ts';

const CAUGHT = { catchers: ['history'], seeds: 2 } as const;

export const ACKNOWLEDGEMENTS: readonly Mutant[] = [
  {
    name: 'acknowledges writes before a peer has them',
    what: 'no response is held, so acknowledged writes are lost with a destroyed machine',
    ...CAUGHT,
    options: { nodes: 3, destroy: 1 },
    build: UNCHANGED,
    patches: [patch(Acknowledgements, 'mustWait', () => () => false)],
  },
  {
    name: 'acknowledges a kv write before a peer has it',
    what: 'no command is held, even if its module requires that',
    workload: 'kv',
    ...CAUGHT,
    build: UNCHANGED,
    patches: [patch(Transaction, 'acknowledgeReads', () => () => {})],
  },
  {
    name: 'shows an earlier write before a peer has it',
    what: 'a response waits only for its own writes, so a valid order is shown immediately',
    ...CAUGHT,
    build: UNCHANGED,
    patches: [
      patch(Transaction, 'acknowledge', (real) => {
        return function (this: Transaction) {
          real.call(this);
        };
      }),
    ],
  },
  {
    name: 'shows a validation result before a peer has it',
    what: 'an authorization is shown as valid while only one disk has that status',
    ...CAUGHT,
    build: UNCHANGED,
    patches: [
      patch(Transaction, 'acknowledge', (real) => {
        return function (this: Transaction, ...keys) {
          if (keys[0]?.kind !== 'authorization') real.call(this, ...keys);
        };
      }),
    ],
  },
  {
    name: 'treats a sent push as confirmed',
    what: 'a held response is released before the peer responds',
    ...CAUGHT,
    build: onStep((step) => (now, input) => {
      return step(now, input).flatMap((effect) => {
        if (effect.kind !== 'respond' || !effect.isHeld) return [effect];
        return [effect, { kind: 'release', request: effect.request, outcome: 'replicated' }];
      });
    }),
  },
  {
    name: 'acknowledges an unconfirmed write in strict mode',
    what: 'a response that no peer has confirmed is sent instead of a 503',
    ...CAUGHT,
    options: { durability: 1, partitionsPerHour: 600, faultSecs: 5 },
    build: onEffect(() => (effect) => {
      const isRejected = effect.kind === 'release' && effect.outcome === 'rejected';
      return [isRejected ? { ...effect, outcome: 'unreplicated' } : effect];
    }),
  },
];
