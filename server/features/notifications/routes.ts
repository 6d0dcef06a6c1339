// The admin route that tests the notification channels. Invariant: it needs no running node.

import { done } from '../../../core/runtime/result.ts';
import { route } from '../../api/route.ts';
import * as s from '../../api/schema.ts';
import { type ChannelTest, Deliveries, testChannels, testedChannels } from './channels.ts';

const CHANNEL_TEST = s.object<ChannelTest>('ChannelTest', 'The outcome for one channel.', {
  channel: s.choice(['webhook', 'mail', 'syslog'], 'The kind of channel.'),
  target: s.text('The receiver, without credentials.'),
  ok: s.flag('Whether the receiver accepted the notification for all recipients.'),
  detail: s.text("The receiver's response, or why delivery failed."),
});

const NOTIFICATION_TEST = s.object('NotificationTest', 'A test was attempted.', {
  channels: s.list(CHANNEL_TEST, 'Empty if no channels are configured.'),
});

declare module '../../api/route.ts' {
  interface RouteLists {
    notification: typeof NOTIFICATION_ROUTES;
  }
}

export const NOTIFICATION_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/notifications/test',
    minRole: 'ca_operations',
    description: 'Send a test notification from this node through every channel.',
    returns: NOTIFICATION_TEST,
    run: async ({ server: { tlsFor, config, slots }, caller }) => {
      const failed = slots.get(Deliveries).failed(config());
      const tested = testedChannels(config(), tlsFor);
      const channels = await testChannels(tested, config().baseUrl, caller.name);
      for (const { channel, ok } of channels) if (ok) failed.delete(channel);
      return done({ channels });
    },
  }),
];
