// The settings that the console's single sign-on and people's logins share.

import type { SettingTable } from '../config/setting/setting.ts';

export const CLIENT_SETTINGS = {
  client_auth_method: {
    type: 'choice',
    scope: 'cluster',
    values: ['client_secret_post', 'client_secret_basic'] as const,
    default: 'client_secret_post',
    doc: 'How to send the client secret. If the provider offers only the other method, that is tried first.',
  },
} satisfies SettingTable;
