// The checks that notifications have somewhere to go, and that they get there.

import { type Check, check } from '../../health/check.ts';
import { Deliveries } from './channels.ts';

export const UNDELIVERED = 'notification-undelivered';

const channels = check({
  finds: {
    'no-notifications': {
      severity: 'advice',
      scope: 'node',
      doc: 'Set up [notifications](../guide/monitor.md#notifications), unless Prometheus alerts you.',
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

const delivery = check({
  finds: {
    [UNDELIVERED]: {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'The last notification from this node failed.',
    },
  },
  run: ({ config, slots, self }) => {
    return [...slots.get(Deliveries).failed(config)].map(([channel, { reason }]) => ({
      code: UNDELIVERED,
      subject: channel,
      message: `A ${channel} notification from ${self.name} could not be delivered`,
      details: [reason],
      fix: 'check the receiver and [notices], then run on that node',
      command: 'akamu notify test',
    }));
  },
});

export const NOTIFICATION_CHECKS: readonly Check[] = [channels, delivery];
