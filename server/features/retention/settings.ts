// The retention setting, and the question with which `akamu init` asks for it.
// Invariant: a config file without it deletes no certificate.

import { parseDays } from '../../../core/lib/time.ts';
import type { Settings } from '../../config/config.ts';
import type { SettingTable, Values } from '../../config/setting/setting.ts';
import { SUGGESTED_RETENTION_DAYS } from '../../config/starter.ts';
import type { Question } from '../cluster/cli/questions.ts';

/** The overview charts the certificates of the last 30 days, so those must stay. */
export const RETENTION_DAYS = { min: 30, max: 36_500 } as const;
const DAYS_HINT = `a number of days from ${RETENTION_DAYS.min} to ${RETENTION_DAYS.max}`;

const SERVER = {
  certificate_retention_days: {
    type: 'integer',
    scope: 'cluster',
    reloadable: true,
    unit: 'days',
    ...RETENTION_DAYS,
    optional: true,
    example: SUGGESTED_RETENTION_DAYS,
    doc: 'Delete certificates this long after they expire. If unset, they are kept forever.',
    breaks: 'Deleting cannot be undone. Preview it with: akamu cert prune --dry-run',
  },
} satisfies SettingTable;

declare module '../../config/config.ts' {
  interface ServerConfig extends Values<typeof SERVER> {}
}

export const settings: Settings = { groups: [{ section: 'server', order: 45, keys: SERVER }] };

const FOREVER = 'forever';

export const RETENTION_QUESTION: Question<number | undefined> = {
  text:
    'For how many days should certificates be kept after they expire? Each takes\n' +
    `about 2.6 kB on every node. With short-lived certificates, try ${SUGGESTED_RETENTION_DAYS}.`,
  proposal: FOREVER,
  read: (answer) => {
    const value = parseDays(answer, RETENTION_DAYS);
    if (value !== undefined || answer.toLowerCase() === FOREVER) return { value };
    return { message: 'that is not a valid retention', fix: `enter ${DAYS_HINT}, or ${FOREVER}` };
  },
};
