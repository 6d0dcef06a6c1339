// The notifications module: which notifications are due or sent, and which node sends them.

import type { Module } from '../../runtime/module.ts';
import { dueNotices } from './due.ts';
import { noteNotices } from './sent.ts';
import { acquireJobsLease, JOBS_LEASE } from './singleton.ts';

export const notifications = {
  commands: {
    'take-duty': { run: acquireJobsLease, runsUnready: true },
    'due-notices': { run: dueNotices, runsUnready: true },
    'note-notices': { run: noteNotices },
  },
  // An expired lease needs no action: the next node to poll takes it over.
  leases: { [JOBS_LEASE]: null },
} satisfies Module;
