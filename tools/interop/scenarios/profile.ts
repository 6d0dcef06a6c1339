// Clients that choose a profile get six-day certificates without revocation information.
// Invariant: what the certificate says is read by OpenSSL. Never here: how a client is run without
// a profile (clients/libraries.ts, clients/scripts.ts).

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { freeStablePorts } from '../../rig/ports.ts';
import { leafOf, verifyChain } from '../checks/openssl.ts';
import { orderByNpm } from '../clients/libraries.ts';
import { overWebroot, type Visit } from '../clients/visit.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';

const HOUR_MS = 3_600_000;
const PROFILES = `
[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.shortlived]
description = "six days, for hosts that renew every day"
validity_secs = 576000
revocation = false
[profiles.providers.local.profiles.shortlived.subject]
common_name = false
`;

type Obtain = (visit: Visit, webroot: string) => Promise<string>;

export const PROFILE_SCENARIOS: readonly Scenario[] = [
  {
    title: 'npm acme-client chooses a six-day profile',
    programs: ['openssl'],
    play: (fixture) => choose(fixture, orderByNpm({ profile: 'shortlived' })),
  },
  {
    title: 'npm acme-client orders an automatically renewed certificate',
    programs: ['openssl'],
    play: orderRenewed,
  },
  // The versions in Debian 12 do not support profiles.
  ...(knowsProfiles()
    ? [
        {
          title: 'dehydrated chooses a six-day profile',
          programs: ['dehydrated', 'openssl', 'curl'],
          play: (fixture: Fixture) => choose(fixture, byDehydrated),
        },
      ]
    : []),
];

async function choose(fixture: Fixture, obtain: Obtain): Promise<void> {
  const [plainPort = 0] = await freeStablePorts(1);
  const akamu = await fixture.server({ more: PROFILES, plainPort });
  const name = fixture.host('short');
  const home = fixture.path('client');
  mkdirSync(home);
  const { httpPort, tlsAlpnPort } = fixture;
  const { directoryUrl, trustFile } = akamu;
  const visit = { directoryUrl, trustFile, name, home, httpPort, tlsAlpnPort };
  const issued = { chainFile: await overWebroot(obtain)(visit), akamu };
  await verifyChain(issued, [name]);
  const { validFrom, validTo, subject } = leafOf(issued);
  const hours = (Date.parse(validTo) + 1000 - Date.parse(validFrom)) / HOUR_MS;
  expect('hours of validity', hours, 160);
  expect('the subject', subject ?? '', '');
  const text = await succeed('openssl', ['x509', '-in', issued.chainFile, '-noout', '-text']);
  // OpenSSL has had a name for it since 3.4.
  expect('noRevAvail', /2\.5\.29\.56|No Revocation Available/i.test(text), true);
  expect('a revocation list', /CRL Distribution/.test(text), false);
}

/** RFC 8739: it is fetched by GET, as a server that terminates TLS for the client would. */
async function orderRenewed(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server({ server: { star_max_duration_secs: 31_536_000 } });
  const name = fixture.host('star');
  const home = fixture.path('client');
  mkdirSync(home);
  const { httpPort, tlsAlpnPort } = fixture;
  const { directoryUrl, trustFile } = akamu;
  const visit = { directoryUrl, trustFile, name, home, httpPort, tlsAlpnPort };
  const wish = {
    'end-date': new Date(Date.now() + 240 * HOUR_MS).toISOString(),
    lifetime: 345_600,
    'allow-certificate-get': true,
  };
  const obtain = overWebroot(orderByNpm({ 'auto-renewal': wish }));
  const issued = { chainFile: await obtain(visit), akamu };
  await verifyChain(issued, [name]);
  const { validFrom, validTo } = leafOf(issued);
  const hours = (Date.parse(validTo) - Date.parse(validFrom)) / HOUR_MS;
  // It is backdated by an hour, like all certificates.
  expect('hours of validity', hours, 97);
}

async function byDehydrated(visit: Visit, webroot: string): Promise<string> {
  const { home, name, directoryUrl, trustFile } = visit;
  const config = join(home, 'config');
  const settings = {
    CA: directoryUrl,
    BASEDIR: home,
    WELLKNOWN: webroot,
    KEY_ALGO: 'prime256v1',
    KEYSIZE: '2048',
    ACME_PROFILE: 'shortlived',
  };
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${JSON.stringify(value)}\n`);
  writeFileSync(config, lines.join(''));
  const environment = { CURL_CA_BUNDLE: trustFile, HOME: home };
  await succeed('dehydrated', ['-f', config, '--register', '--accept-terms'], environment);
  await succeed('dehydrated', ['-f', config, '--cron', '--domain', name], environment);
  return join(home, 'certs', name, 'fullchain.pem');
}

function knowsProfiles(): boolean {
  const files = (process.env['PATH'] ?? '').split(delimiter).map((at) => join(at, 'dehydrated'));
  const file = files.find((each) => existsSync(each));
  return file !== undefined && readFileSync(file, 'utf8').includes('ACME_PROFILE');
}
