// Response schemas for statistics, the configuration and errors.

import type { SqliteInfo } from '../../../io/store/store.ts';
import type { ConfigError } from '../../config/error.ts';
import type { Day, Reason, Statistics, Week } from '../../features/acme/queries/statistics.ts';
import { SETTINGS_DRIFT } from '../../features/cluster/schemas.ts';
import type { ChannelTest } from '../../features/notifications/channels.ts';
import type { Reloaded } from '../../node/live-config.ts';
import { ADMIN_ERRORS } from '../errors.ts';
import {
  choice,
  flag,
  integer,
  list,
  map,
  nullable,
  object,
  optional,
  type Schema,
  text,
  texts,
  time,
} from '../schema.ts';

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

export const STATISTICS: Schema = object<Statistics>('Statistics', 'Cached totals and trends.', {
  countedMs: time('When the figures were computed'),
  valid: integer('Number of currently valid certificates.'),
  accounts: integer('Number of accounts.'),
  weeks: list(WEEK, 'The coming weeks, starting today.'),
  days: list(DAY, 'Recent days, ending today.'),
  reasons: list(REASON, 'Failures on those days, most frequent first.'),
});

const SQLITE = object<SqliteInfo>('Sqlite', 'The SQLite driver. Absent with other databases.', {
  driver: text('Driver name.'),
  version: text('SQLite version.'),
  skipped: texts('Preferred drivers that failed to load, each as `name: reason`.'),
});

export const CONFIG: Schema = object('Config', 'The active configuration.', {
  config: map(true, 'All settings, including defaults, named as in the config file.'),
  sqlite: optional(SQLITE),
});

export const RELOADED: Schema = object<Extract<Reloaded, { ok: true }>>(
  'Reloaded',
  'The config file was reloaded.',
  {
    ok: flag('Always true.'),
    file: nullable(text('Path of the config file. Null if the node runs without one.')),
    changed: map(true, 'Settings that changed, with their new values.'),
    needRestart: texts('Changed settings that take effect only after a restart.'),
    settingsDrift: optional(SETTINGS_DRIFT),
  },
);

const CHANNEL_TEST = object<ChannelTest>('ChannelTest', 'The outcome for one channel.', {
  channel: choice(['webhook', 'mail', 'syslog'], 'The kind of channel.'),
  target: text('The receiver, without credentials.'),
  ok: flag('Whether the receiver accepted the notification for all recipients.'),
  detail: text("The receiver's response, or why delivery failed."),
});

export const NOTIFICATION_TEST: Schema = object('NotificationTest', 'A test was attempted.', {
  channels: list(CHANNEL_TEST, 'Empty if no channels are configured.'),
});

const CONFIG_ERROR = object<ConfigError>('ConfigError', 'An error in the config file.', {
  file: text('File path.'),
  line: integer('Line number, starting at 1. 0 if the error is not tied to a line.'),
  column: integer('Column number, starting at 1.'),
  message: text('What is wrong.'),
  fix: text('How to fix it.'),
  excerpt: texts('Always empty: the API does not reveal the contents of the file.'),
});

const CODES = ADMIN_ERRORS.map(({ code, status, meaning }) => {
  return `* \`${code}\` (${status}): ${meaning}`;
});

export const ERROR: Schema = object('Error', 'The request failed.', {
  code: choice(
    ADMIN_ERRORS.map(({ code }) => code),
    `Stable error code.\n\n${CODES.join('\n')}`,
  ),
  error: text('What is wrong. The wording can change between versions.'),
  fix: text('How to fix it. The wording can change between versions.'),
  mistakes: optional(list(CONFIG_ERROR, 'Only with `invalid_config`.')),
});
