// Mutants of pruning.

import { Schema } from '../../../core/crdt/schema.ts';
import { Gossip } from '../../../core/gossip/gossip.ts';
import { Transaction } from '../../../core/runtime/transaction.ts';
import { type Mutant, onEffect, patch } from '../../check/mutant.ts';

const PRUNING = { retentionHours: 36, pruneStepMs: 5000, clients: 0 };

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'prunes revoked certificates',
    what: 'a certificate is selected and checked by its expiry alone',
    violates: 'only unrevoked certificates below the watermark are pruned',
    seeds: 6,
    options: PRUNING,
    patches: [
      patch(Schema, 'prunableMsOf', (real) => {
        return function prunableMsOf(this: Schema, record) {
          return real.call(this, { ...record, fields: { ...record.fields, status: 'valid' } });
        };
      }),
      patch(Transaction, 'select', (real) => {
        return function select(this: Transaction, selection) {
          const { state: _, ...anyState } = selection;
          return real.call(this, selection.byExpiry ? anyState : selection);
        };
      }),
    ],
  },
  {
    name: 'prunes certificates before they are logged',
    what: 'every certificate appears to have an entry in the issuance log',
    violates: 'no certificate escapes the issuance log',
    seeds: 40,
    options: { ...PRUNING, logSecs: 30 },
    patches: [
      patch(Transaction, 'records', (real) => {
        return function records(this: Transaction, keys) {
          if (keys[0]?.kind !== 'log.place') return real.call(this, keys);
          return keys.map((key) => ({ ...key, fields: {}, dot: { origin: '-', seq: 0 } }));
        };
      }),
    ],
  },
  {
    name: 'prunes by its own clock alone',
    what: "every peer's clock appears to be past the cutoff",
    violates: 'one wrong clock or setting prunes nothing',
    seeds: 6,
    options: { ...PRUNING, skewMs: 90_000 },
    patches: [patch(Gossip, 'clockOf', () => () => Number.MAX_SAFE_INTEGER)],
  },
  {
    name: 'leaves pruned rows on the disk',
    what: 'a single node drops the deletions from its commits',
    violates: 'the cluster recovers after the faults end',
    unsettles: 'pruning',
    seeds: 2,
    options: { ...PRUNING, nodes: 1 },
    build: onEffect(() => (effect) => [
      effect.kind === 'persist' ? { ...effect, forget: [] } : effect,
    ]),
  },
];
