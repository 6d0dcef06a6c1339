// The journal module: compares a journal's entries with a running node's data, and applies them.

import type { Module } from '../../runtime/module.ts';
import { applyEntries, compareEntries } from './entries.ts';

export const journal = {
  // An operator must be able to settle held entries whatever state the node is in.
  commands: {
    'compare-entries': { run: compareEntries, runsUnready: true },
    'apply-entries': { run: applyEntries, runsUnready: true },
  },
} satisfies Module;
