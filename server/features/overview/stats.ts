// `akamu stats`: the running server's statistics. Never here: counting (../certificates/queries/statistics.ts).

import { pluralize } from '../../../core/lib/time.ts';
import { formatDate, formatSecond } from '../../../io/printable.ts';
import { callRoute } from '../../cli/admin-client.ts';
import type { Context, OptionValues } from '../../cli/command.ts';
import { columns } from '../../cli/layout.ts';
import { findServer, show } from '../../cli/server-command.ts';
import { MISSED_DAYS } from '../certificates/queries/states.ts';
import type { Statistics } from '../certificates/queries/statistics.ts';

const BAR = 30;
/** A later time may come from a server whose clock is ahead. */
const REQUEST_MS = 5_000;

export async function showStatistics(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const startedMs = Date.now();
  const response = await callRoute(server, 'GET /admin/stats', {}, 'weeks');
  const at = countedAt(response.countedMs, startedMs);
  const date = at === undefined ? '' : `counted at ${at}\n`;
  show(values, context, response, (statistics) => date + statisticsPage(statistics));
}

/** When the server counted, unless it did so for the command that started at `startedMs`. */
export function countedAt(countedMs: number, startedMs: number): string | undefined {
  const isCurrent = countedMs >= startedMs && countedMs < startedMs + REQUEST_MS;
  return isCurrent ? undefined : formatSecond(countedMs);
}

function statisticsPage(statistics: Statistics): string {
  const { valid, accounts, weeks, days, reasons } = statistics;
  const max = Math.max(1, ...weeks.map(({ ending }) => ending));
  const ends = weeks.map(({ fromMs, ending, notRenewed, overdue }) => {
    const bar = '#'.repeat(Math.ceil((BAR * ending) / max));
    const renewed = Math.max(0, ending - notRenewed);
    return [formatDate(fromMs), String(ending), String(renewed), String(overdue), bar];
  });
  const sum = (of: 'issued' | 'failed', last: number): string => {
    return String(days.slice(-last).reduce((total, day) => total + day[of], 0));
  };
  const flow = [1, 7, 30].map((last) => {
    return [last === 1 ? 'today' : `${last} days`, sum('issued', last), sum('failed', last)];
  });
  const why = reasons.map(({ count, words }) => [String(count), words]);
  return `${[
    `${pluralize(valid, 'valid certificate')}, ${pluralize(accounts, 'account')}`,
    ...renewalLines(statistics),
    '',
    ...columns([['WEEK OF', 'EXPIRING', 'RENEWED', 'OVERDUE', ''], ...ends]),
    '',
    ...columns([['PERIOD', 'ISSUED', 'FAILED'], ...flow]),
    ...(why.length === 0 ? [] : ['', ...columns([['FAILED', 'REASON (LAST 30 DAYS)'], ...why])]),
  ].join('\n')}\n`;
}

function renewalLines({ untrusted, overdue, missed }: Statistics): readonly string[] {
  const list = 'akamu cert list --renewal';
  return [
    ...(untrusted
      ? [`${untrusted} with a chain that no longer verifies: akamu cert list --state untrusted`]
      : []),
    ...(overdue ? [`${overdue} overdue for renewal: ${list} overdue`] : []),
    ...(missed
      ? [`${missed} expired unrenewed in the last ${MISSED_DAYS} days: ${list} missed`]
      : []),
  ];
}
