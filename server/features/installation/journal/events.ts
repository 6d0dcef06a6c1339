// The audit events of the journal.

import { type By, defineEvents, event } from '../../../../core/lib/event.ts';

export const journalEvent = defineEvents({
  'loss-accepted': event<{ lost: string } & By>('info', 'node: data loss accepted'),
  'journal-replayed': event<{ reapplied: string }>('warn', 'node: journal replayed'),
  'withdrawals-forgotten': event<{ withdrawals: string; user: string; time: string } & By>(
    'warn',
    'node: withdrawals forgotten',
  ),
});
