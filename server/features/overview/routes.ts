// The admin route for statistics. Invariant: it needs no running node.

import { type Route, route } from '../../api/route.ts';
import { integer, list, object, type Schema, text, time } from '../../api/schema.ts';
import { found } from '../../api/search.ts';
import type { Day, Reason, Statistics, Week } from '../acme/queries/statistics.ts';

const WEEK = object<Week>('ExpiryWeek', 'Certificates that expire in one week.', {
  fromMs: time('Start of the week'),
  untilMs: time('End of the week'),
  ending: integer('Unrevoked certificates that expire in this week.'),
  notRenewed: integer(
    'How many of `ending` have a SAN that no later certificate of the same account covers.',
  ),
  due: integer('How many of `notRenewed` are due for renewal now.'),
});

const DAY = object<Day>('IssuanceDay', 'Activity on one day (UTC).', {
  fromMs: time('Start of the day'),
  issued: integer('Certificates issued.'),
  failed: integer('Failed validations and orders.'),
});

const REASON = object<Reason>('FailureCount', 'How often one kind of failure occurred.', {
  type: text('ACME problem type without the URN prefix, such as `connection`.'),
  words: text('Short explanation of the problem type.'),
  count: integer('Number of failures.'),
});

const STATISTICS: Schema = object<Statistics>('Statistics', 'Cached totals and trends.', {
  countedMs: time('When the figures were computed'),
  valid: integer('Number of currently valid certificates.'),
  accounts: integer('Number of accounts.'),
  weeks: list(WEEK, 'The coming weeks, starting today.'),
  days: list(DAY, 'Recent days, ending today.'),
  reasons: list(REASON, 'Failures on those days, most frequent first.'),
});

export const OVERVIEW_ROUTES: readonly Route[] = [
  route({
    method: 'GET',
    path: '/admin/stats',
    minRole: 'auditor',
    description: 'Get counts of upcoming expiries, issued certificates and failures.',
    returns: STATISTICS,
    run: async ({ server }) => found(server.statistics.get()),
  }),
];
