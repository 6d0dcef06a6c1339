// Tries a kind of connection that follows [outbound] with every combination of its settings, against
// servers that must be accepted and servers that must not get a request.

import { randomBytes, X509Certificate } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SILENT_LOG } from '../../../../io/testing/logs.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { openCa } from '../../../ca/testing/open-ca.ts';
import type { Config } from '../../../config/config.ts';
import { parseConfig } from '../../../config/testing/settings.ts';
import { OutboundTls, type TlsFor } from '../outbound-tls.ts';
import { issueToServer } from '../own-certificate.ts';
import type { Destination } from '../settings.ts';
import {
  CLIENT_CERT_FILE,
  CLIENT_KEY_FILE,
  HOSTS,
  installSystemCa,
  SYSTEM_CA,
  serversOf,
} from './identities.ts';
import { implicitTls, Listener, NOTHING, overTls, type Protocol } from './listener.ts';

interface Kind {
  readonly destination: Destination;
  readonly protocol?: Protocol;
  readonly hasProxy?: true;
  readonly call: (address: string, tlsFor: TlsFor, proxy: string | undefined) => Promise<unknown>;
}

const CA_DIRECTORY = tempDir();
const FILES = `cert_file = "${CLIENT_CERT_FILE}"\nkey_file = "${CLIENT_KEY_FILE}"\n`;

export function configOf(text: string): Config {
  const ca = `[[ca]]\nkey_file = "${CA_DIRECTORY}/key.pem"\ncert_file = "${CA_DIRECTORY}/cert.pem"`;
  return parseConfig(`base_url = "https://ca.test"\n${text}\n${ca}`);
}

const OWN_CA = openCa(configOf('').ca[0] as Parameters<typeof openCa>[0], {
  nowMs: Date.now(),
  random: randomBytes,
});
const URLS = HOSTS.map((host) => `https://${host}`);
const REVOKED = issueToServer(URLS, OWN_CA, 30, Date.now());
const SERVERS = {
  ...serversOf(SYSTEM_CA),
  'own CA': issueToServer(URLS, OWN_CA, 30, Date.now()),
  'own CA, wrong name': issueToServer(['https://other.test'], OWN_CA, 30, Date.now()),
  'own CA, revoked': REVOKED,
};

/** Shared, because each parses the trust store. */
const outbounds = new Map<string, OutboundTls>();

function outboundOf(settings: string): OutboundTls {
  const revoked = new X509Certificate(REVOKED.cert).serialNumber.toLowerCase();
  return new OutboundTls({
    config: configOf(`[outbound]\n${settings}`),
    authorities: new Map([['default', OWN_CA]]),
    issuing: () => OWN_CA,
    issued: () => {},
    isRevoked: async () => false,
    revocations: {
      load: async () => {},
      refresh: () => {},
      issuersOf: (serial) => (serial === revoked ? ['default'] : []),
    },
    log: SILENT_LOG,
  });
}

/** Each has the name in the client certificate that a destination must get, if any. */
const SETTINGS: readonly (readonly [string, (to: Destination) => string | undefined])[] = [
  ['', (to) => (to === 'syslog' ? 'ca.test' : undefined)],
  [FILES, () => 'client.test'],
  ...[
    ['smtp', 'syslog', 'peers'],
    ['webhook', 'oidc', 'cosigners'],
  ].flatMap((listed) => {
    const line = `client_cert_for = ${JSON.stringify(listed)}`;
    const only = (name: string) => (to: Destination) => (listed.includes(to) ? name : undefined);
    return [[line, only('ca.test')] as const, [FILES + line, only('client.test')] as const];
  }),
];

/** Defines the test for one kind of server. */
export function testDestination(name: string, kind: Kind): void {
  test(`${name} must have a good certificate, and gets the client's only if listed`, async () => {
    const listener = await Listener.start(kind.protocol ?? implicitTls());
    const uninstall = installSystemCa();
    try {
      for (const settings of SETTINGS) await check(kind, settings, listener);
    } finally {
      uninstall();
      listener.close();
    }
  });
}

async function check(
  { destination, hasProxy, call }: Kind,
  [settings, clientOf]: (typeof SETTINGS)[number],
  listener: Listener,
): Promise<void> {
  const outbound = outbounds.get(settings) ?? outboundOf(settings);
  outbounds.set(settings, outbound);
  const tlsFor: TlsFor = (to) => outbound.to(to);
  const proxies = [undefined, ...(hasProxy ? [`http://127.0.0.1:${listener.port}`] : [])];
  // A list only chooses between the cases with and without a client certificate.
  const hasList = settings.includes('client_cert_for');
  for (const [server, identity] of Object.entries(SERVERS).slice(0, hasList ? 2 : undefined)) {
    // Gossip authenticates peers by itself.
    const isExempt = server === 'own CA, revoked' && destination === 'peers';
    const isGood = server === 'valid' || server === 'own CA' || isExempt;
    for (const host of hasList ? ['localhost'] : ['localhost', '127.0.0.1']) {
      for (const proxy of proxies) {
        const address = `${host}:${listener.port}`;
        const report = await listener.report(identity, () => call(address, tlsFor, proxy));
        const good = overTls(host, clientOf(destination), proxy !== undefined);
        const how = `${server} at ${host}, proxy ${proxy}, [outbound] ${settings}`;
        assert.is(report, isGood ? good : NOTHING, how);
      }
    }
  }
}
