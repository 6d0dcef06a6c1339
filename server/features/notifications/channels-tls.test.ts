// TLS to a webhook and to a mail server.

import { test } from 'uvu';
import type { TlsFor } from '../own-tls/outbound-tls.ts';
import { configOf, testDestination } from '../own-tls/testing/destinations.ts';
import { smtps } from '../own-tls/testing/listener.ts';
import { testChannels, testedChannels } from './channels.ts';

function notify(settings: string, tlsFor: TlsFor): Promise<unknown> {
  const channels = testedChannels(configOf(`[notices]\n${settings}`), tlsFor);
  return testChannels(channels, 'https://ca.test', 'test');
}

testDestination('a webhook', {
  destination: 'webhook',
  hasProxy: true,
  call: (address, tlsFor, proxy) => {
    const via = proxy === undefined ? '' : `webhook_proxy = "${proxy}"`;
    return notify(`webhook_url = "https://${address}"\n${via}`, tlsFor);
  },
});

testDestination('a mail server', {
  destination: 'smtp',
  protocol: smtps,
  call: (address, tlsFor) => {
    const addresses = 'mail_from = "a@ca.test"\nmail_to = ["b@ca.test"]';
    return notify(`smtp_url = "smtps://${address}"\n${addresses}`, tlsFor);
  },
});

test.run();
