// `akamu stats` and `akamu config show`: the running server's statistics and configuration.
// Invariant: no secret is printed. Never here: counting (server/features/acme/queries/statistics.ts).

import { counted } from '../../core/lib/time.ts';
import { dayOf } from '../../io/printable.ts';
import type { Statistics } from '../features/acme/queries/statistics.ts';
import { askAdmin } from './admin-client.ts';
import type { Context, ExitCode, OptionValues } from './command.ts';
import { columns } from './layout.ts';
import { read, show, withConfig } from './server-command.ts';

const BAR = 30;

export function showStatistics(values: OptionValues, context: Context): Promise<ExitCode> {
  return withConfig('akamu stats', values, context, async (server) => {
    const answer = await askAdmin(server, 'GET', '/admin/stats');
    show(values, context, read<Statistics>(answer, 'weeks'), statisticsPage);
  });
}

export function showConfig(values: OptionValues, context: Context): Promise<ExitCode> {
  return withConfig('akamu config show', values, context, async (server) => {
    const answer = await askAdmin(server, 'GET', '/admin/config');
    const { config } = read<{ config: object }>(answer, 'config');
    const { stringify } = await import('smol-toml');
    show(values, context, config, (settings) => `${stringify(withoutNulls(settings))}`);
  });
}

export function statisticsPage(statistics: Statistics): string {
  const { valid, accounts, weeks, days, reasons } = statistics;
  const most = Math.max(1, ...weeks.map(({ ending }) => ending));
  const ends = weeks.map(({ fromMs, ending, notRenewed }) => {
    const bar = '#'.repeat(Math.ceil((BAR * ending) / most));
    return [dayOf(fromMs), String(ending), String(notRenewed), bar];
  });
  const sum = (of: 'issued' | 'failed', last: number): string => {
    return String(days.slice(-last).reduce((total, day) => total + day[of], 0));
  };
  const flow = [1, 7, 30].map((last) => {
    return [last === 1 ? 'today' : `${last} days`, sum('issued', last), sum('failed', last)];
  });
  const why = reasons.map(({ count, words }) => [String(count), words]);
  return `${[
    `${counted(valid, 'valid certificate')}, ${counted(accounts, 'account')}`,
    '',
    ...columns([['WEEK OF', 'EXPIRING', 'NOT RENEWED', ''], ...ends]),
    '',
    ...columns([['PERIOD', 'ISSUED', 'FAILED'], ...flow]),
    ...(why.length === 0 ? [] : ['', ...columns([['FAILED', 'REASON (LAST 30 DAYS)'], ...why])]),
  ].join('\n')}\n`;
}

/** TOML has no null. */
function withoutNulls(value: object): object {
  return JSON.parse(JSON.stringify(value), (_, each) => (each === null ? undefined : each));
}
