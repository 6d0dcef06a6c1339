// The setting of a login's section that turns on reminders.

import type { SettingTable } from '../../config/setting/setting.ts';

export const REMINDER_SETTINGS = {
  remind_days: {
    type: 'integer',
    scope: 'cluster',
    unit: 'days',
    min: 1,
    max: 365,
    optional: true,
    example: 14,
    doc: 'Mail each person through [notices] when their certificate has this long left.',
  },
} satisfies SettingTable;
