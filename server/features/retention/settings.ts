// The retention setting. Invariant: a config file without it deletes no certificate.

import type { Settings } from '../../config/config.ts';
import type { SettingTable, Values } from '../../config/setting/setting.ts';
import { SUGGESTED_RETENTION_DAYS } from '../../config/starter.ts';
import { RETENTION_DAYS } from './limits.ts';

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
