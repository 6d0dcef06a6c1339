// Defects in pruning.

import { Schema } from '../../../core/crdt/schema.ts';
import { RETENTION_SETTING } from '../../../core/features/retention/app.ts';
import { Gossip } from '../../../core/gossip/gossip.ts';
import { Announcements } from '../../../core/gossip/versions/announcements.ts';
import { Transaction } from '../../../core/runtime/transaction.ts';
import { type Mutant, onEffect, patch, UNCHANGED } from '../../check/mutant.ts';

const PRUNING = { retentionHours: 36, pruneStepMs: 5000, clients: 0 };

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'prunes revoked certificates',
    what: 'a certificate is selected and checked by its expiry alone',
    catchers: ['pruning'],
    seeds: 6,
    options: PRUNING,
    build: UNCHANGED,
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
    catchers: ['pruning'],
    seeds: 10,
    options: { ...PRUNING, logSecs: 30 },
    build: UNCHANGED,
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
    name: 'leaves pruned rows on the disk',
    what: 'a single node drops the deletions from its commits',
    catchers: ['answers', 'digests', 'liveness: pruning'],
    seeds: 2,
    options: { ...PRUNING, nodes: 1 },
    build: onEffect(() => (effect) => [
      effect.kind === 'persist' ? { ...effect, forget: [] } : effect,
    ]),
  },
  {
    name: 'prunes by its own clock alone',
    what: "every peer's clock appears to be past the cutoff",
    catchers: ['pruning-watermark'],
    seeds: 6,
    options: { ...PRUNING, skewMs: 90_000 },
    build: UNCHANGED,
    patches: [patch(Gossip, 'clockOf', () => () => Number.MAX_SAFE_INTEGER)],
  },
  {
    name: 'prunes by its own retention setting alone',
    what: "every peer appears to announce this node's retention",
    catchers: ['pruning-watermark'],
    seeds: 40,
    options: { ...PRUNING, reloadsPerHour: 1 },
    build: UNCHANGED,
    patches: [
      patch(Announcements, 'of', (real) => {
        return function of(this: Announcements, node) {
          const theirs = real.call(this, node);
          const ours = this.own.settings[RETENTION_SETTING] ?? '';
          return { ...theirs, settings: { ...theirs.settings, [RETENTION_SETTING]: ours } };
        };
      }),
    ],
  },
];
