// TLS to syslog, peers, cosigners and issuers of tokens. Other features test their own destinations.

import { test } from 'uvu';
import { PeerClient } from '../../../io/peer/https-client.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { PositionedLine } from '../audit/feed.ts';
import { Syslog } from '../audit/syslog.ts';
import { IssuerKeys } from '../enrollment/issuer-keys.ts';
import type { TokenConfig } from '../enrollment/settings.ts';
import { testDestination } from './testing/destinations.ts';

allowWarnings('cannot send the audit log to syslog');

const REQUEST = { path: '/', headers: {}, body: new Uint8Array(), timeoutMs: 60_000, maxBytes: 9 };

for (const destination of ['peers', 'cosigners'] as const) {
  testDestination(`each of the ${destination}`, {
    destination,
    call: (address, tlsFor) => {
      const client = new PeerClient(tlsFor(destination));
      return client.post({ url: `https://${address}`, ...REQUEST }).finally(() => client.close());
    },
  });
}

let syslog: Syslog | undefined;
test.after(() => syslog?.close());

testDestination('a syslog server', {
  destination: 'syslog',
  call: (address, tlsFor) => {
    // The previous one would try again.
    void syslog?.close();
    syslog = new Syslog(`tls://${address}`, SILENT_LOG, tlsFor('syslog'));
    return syslog.take([{ atMs: 0, text: '{}' } as PositionedLine]);
  },
});

testDestination('an issuer of tokens', {
  destination: 'oidc',
  hasProxy: true,
  call: (address, tlsFor, proxy) =>
    new IssuerKeys(tlsFor('oidc')).cached({ issuer: `https://${address}`, proxy } as TokenConfig),
});

test.run();
