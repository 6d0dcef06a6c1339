// The journal module: compares a journal's entries with a running node's data, and applies them.
// It also keeps the periods that restores have lost.

import type { Module } from '../../runtime/module.ts';
import type { AcmeApp } from '../acme/app.ts';
import { applyEntries, compareEntries } from './entries.ts';
import { LOST_PERIOD, noteLostPeriods, syncAges } from './lost-periods.ts';

export const journal = {
  kinds: [LOST_PERIOD],
  // An operator must be able to settle held entries whatever state the node is in.
  commands: {
    'compare-entries': { run: compareEntries, runsUnready: true },
    'apply-entries': { run: applyEntries, runsUnready: true },
    'note-lost-periods': { run: noteLostPeriods, runsUnready: true },
    'sync-ages': { run: syncAges },
  },
} satisfies Module<AcmeApp>;
