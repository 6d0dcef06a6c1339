// Clients with an EAB key that grants their names, and that get a profile without naming one.
// Invariant: the names do not resolve, so no challenge could succeed.

import { mkdirSync } from 'node:fs';
import { type AkamuProcess, ENTRY_POINT } from '../../rig/akamu-process.ts';
import { type Issued, leafOf, verifyChain } from '../checks/openssl.ts';
import { Certbot } from '../clients/certbot.ts';
import { Lego } from '../clients/lego.ts';
import { caddy } from '../clients/servers.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';

const DOMAIN = 'unreachable.example.test';
const NAME = `host.${DOMAIN}`;
const WILDCARD = `*.sub.${DOMAIN}`;
const PROFILE = `
[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.week]
description = "seven days"
validity_days = 7
`;

export const GRANT_SCENARIOS: readonly Scenario[] = [
  {
    title: 'certbot gets granted names without a challenge, until the EAB key is revoked',
    programs: ['certbot', 'openssl'],
    play: withCertbot,
  },
  {
    title: 'lego gets granted names, with the profile that its EAB key imposes',
    programs: ['lego', 'openssl'],
    play: withLego,
  },
  {
    title: "Caddy gets a granted name from a profile's directory",
    programs: ['caddy', 'openssl'],
    play: withCaddy,
  },
];

async function withCertbot(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server({});
  const { kid, secret } = await createKey(akamu);
  const certbot = new Certbot(fixture, akamu);
  await certbot.run(
    ...certbot.http01([NAME, WILDCARD], '--eab-kid', kid, '--eab-hmac-key', secret),
  );
  await verifyChain(certbot.issued(NAME), [NAME, WILDCARD]);
  await command(akamu, 'eab', 'revoke', kid);
  await certbot.refuses(/does not support any combination/, ...certbot.http01([`*.${DOMAIN}`]));
}

async function withLego(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server({ more: PROFILE });
  const { kid, secret } = await createKey(akamu, '--profile', 'week');
  const lego = new Lego(fixture, akamu);
  await lego.run([NAME, WILDCARD], 'http-01', ['--eab', '--kid', kid, '--hmac', secret], 'run');
  await verifyChain(lego.issued(NAME), [NAME, WILDCARD]);
  expect('days of validity', daysOf(lego.issued(NAME)), 7);
}

async function withCaddy(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server({ more: PROFILE });
  const { kid, secret } = await createKey(akamu);
  const { httpPort, tlsAlpnPort } = fixture;
  const home = fixture.path('caddy');
  mkdirSync(home);
  const directoryUrl = `${akamu.baseUrl}/acme/profile/week/directory`;
  const visit = {
    directoryUrl,
    trustFile: akamu.trustFile,
    name: NAME,
    home,
    httpPort,
    tlsAlpnPort,
  };
  const chainFile = await caddy(visit, { external_account: { key_id: kid, mac_key: secret } });
  await verifyChain({ chainFile, akamu }, [NAME]);
  expect('days of validity', daysOf({ chainFile, akamu }), 7);
}

async function createKey(
  akamu: AkamuProcess,
  ...more: readonly string[]
): Promise<{ readonly kid: string; readonly secret: string }> {
  const grants = ['--grant', `*.${DOMAIN}`, '--grant', '192.0.2.0/24'];
  return JSON.parse(await command(akamu, 'eab', 'create', ...grants, '--json', ...more));
}

function command({ configFile }: AkamuProcess, ...args: readonly string[]): Promise<string> {
  return succeed(process.execPath, [ENTRY_POINT, ...args, '--config', configFile]);
}

function daysOf(issued: Issued): number {
  const { validFrom, validTo } = leafOf(issued);
  return Math.round((Date.parse(validTo) - Date.parse(validFrom)) / 86_400_000);
}
