// Mutants of the audit log.

import { type Mutant, onEffect, onRecord } from '../../check/mutant.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'acknowledges audit entries without storing them',
    what: 'audit records are left out of every commit',
    violates: 'each line of an audit log follows the one before',
    seeds: 3,
    options: { operatorsPerHour: 1800, crashesPerHour: 1200, faultSecs: 1 },
    build: onRecord((record) => (record.kind === 'audit' ? undefined : record)),
  },
  {
    name: 'commits an audit entry separately from its action',
    what: 'a crash between the two commits leaves the action unaudited',
    violates: 'an action and its audit line commit together',
    seeds: 1,
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'persist' || effect.records.at(-1)?.kind !== 'audit') return [effect];
      const rest = effect.records.slice(0, -1);
      const lines = effect.records.slice(-1);
      return [
        { ...effect, records: rest },
        { kind: 'persist', records: lines, forget: [], metadata: new Map() },
      ];
    }),
  },
];
