// The check that notifications have somewhere to go.

import { type Check, check } from '../../health/check.ts';

const channels = check({
  finds: {
    'no-notifications': {
      severity: 'advice',
      scope: 'node',
      doc: 'Set up [notifications](metrics.md#notifications), unless Prometheus alerts you.',
    },
  },
  run: ({ config }) => {
    const { webhookUrl, smtpUrl, mailTo } = config.notices;
    if (webhookUrl !== undefined || (smtpUrl !== undefined && mailTo.length > 0)) return [];
    const message = 'No notification channel is configured';
    const fix = 'unless Prometheus alerts you, set webhook_url or mail_to in [notices]';
    return [{ code: 'no-notifications', message, fix }];
  },
});

export const NOTIFICATION_CHECKS: readonly Check[] = [channels];
