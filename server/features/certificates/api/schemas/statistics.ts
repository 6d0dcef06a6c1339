// The response schema for statistics.

import * as s from '../../../../api/schema.ts';
import { MISSED_DAYS } from '../../queries/states.ts';

const WEEK = s.object('ExpiryWeek', 'Certificates that expire in one week.', {
  fromMs: s.time('Start of the week'),
  untilMs: s.time('End of the week'),
  ending: s.integer('Valid certificates that expire in this week.'),
  notRenewed: s.integer(
    'How many of `ending` have a SAN that no later certificate of the same holder covers.',
  ),
  due: s.integer('How many of `notRenewed` are due for renewal now.'),
  overdue: s.integer('How many of `notRenewed` are overdue for renewal.'),
});

const DAY = s.object('IssuanceDay', 'Activity on one day (UTC).', {
  fromMs: s.time('Start of the day'),
  issued: s.integer('Certificates issued.'),
  failed: s.integer('Failed validations and orders.'),
});

const REASON = s.object('FailureCount', 'How often one kind of failure occurred.', {
  type: s.text('ACME problem type without the URN prefix, such as `connection`.'),
  words: s.text('Short explanation of the problem type.'),
  count: s.integer('Number of failures.'),
});

export const STATISTICS = s.object('Statistics', 'Cached totals and trends.', {
  countedMs: s.time('When the figures were computed'),
  valid: s.integer('Number of currently valid certificates.'),
  untrusted: s.integer(
    'Certificates whose chain no longer verifies. List them with `state=untrusted`.',
  ),
  overdue: s.integer(
    'Certificates that are overdue for renewal. List them with `renewal=overdue`.',
  ),
  missed: s.integer(
    `Certificates that expired unrenewed in the last ${MISSED_DAYS} days. List them with \`renewal=missed\`.`,
  ),
  accounts: s.integer('Number of accounts.'),
  weeks: s.list(WEEK, 'The coming weeks, starting today.'),
  days: s.list(DAY, 'Recent days, ending today.'),
  reasons: s.list(REASON, 'Failures on those days, most frequent first.'),
});
