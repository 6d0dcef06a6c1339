// The audit events of the journal.

import { type By, defineEvents, event, type MaybeBy } from '../../lib/event.ts';
import { auditor } from '../audit/trail.ts';

export const journalEvent = defineEvents({
  'loss-accepted': event<{ lost: string } & By>('info', 'node: data loss accepted'),
  'journal-replayed': event<{ reapplied: string } & MaybeBy>('warn', 'node: journal replayed'),
  'withdrawals-forgotten': event<{ withdrawals: string; user: string; time: string } & By>(
    'warn',
    'node: withdrawals forgotten',
  ),
  'withdrawals-discarded': event<{ withdrawals: string } & By>(
    'warn',
    'node: held withdrawals discarded',
  ),
});

export const audit = auditor(journalEvent);
