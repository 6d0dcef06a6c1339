// What third-party clients must be able to do: obtain a certificate from one server, and from three
// nodes behind a balancer that sends each request to any of them.
// Invariant: every certificate is verified by OpenSSL, and each client that fails is reported.

import { mkdirSync } from 'node:fs';
import type { AkamuProcess } from '../../rig/akamu-process.ts';
import { verifyChain } from '../checks/openssl.ts';
import { ANSIBLE } from '../clients/ansible.ts';
import { LIBRARY_CLIENTS } from '../clients/libraries.ts';
import { SCRIPT_CLIENTS } from '../clients/scripts.ts';
import { SERVER_CLIENTS, TRAEFIK } from '../clients/servers.ts';
import type { Client } from '../clients/visit.ts';
import { combine } from '../failures.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { isInstalled } from '../program.ts';
import type { Scenario } from '../scenario.ts';

/** These take part only where they are installed: Ansible is 290 MB, and Debian has no Traefik. */
const OPTIONAL_CLIENTS = [ANSIBLE, TRAEFIK];
export const ABSENT_CLIENTS: readonly Client[] = OPTIONAL_CLIENTS.filter(({ programs }) => {
  return !programs.every(isInstalled);
});

export const CLIENTS: readonly Client[] = [
  ...SERVER_CLIENTS,
  ...SCRIPT_CLIENTS,
  ...LIBRARY_CLIENTS,
  ...OPTIONAL_CLIENTS.filter((client) => !ABSENT_CLIENTS.includes(client)),
];

export const CLIENT_SCENARIOS: readonly Scenario[] = [
  {
    title: 'third-party clients obtain certificates through three nodes',
    programs: [...new Set(CLIENTS.flatMap(({ programs }) => programs))],
    play: throughThree,
  },
  ...CLIENTS.map((client) => ({
    title: `${client.title} obtains a certificate`,
    programs: [...client.programs, 'openssl'],
    play: (fixture: Fixture) => alone(fixture, client),
  })),
];

async function alone(fixture: Fixture, client: Client): Promise<void> {
  await visit(fixture, client, await fixture.server());
}

async function throughThree(fixture: Fixture): Promise<void> {
  const { nodes } = await fixture.cluster({ databases: ['sqlite', 'sqlite', 'sqlite'] });
  const errors: Error[] = [];
  const messages: string[] = [];
  for (const client of CLIENTS) {
    await visit(fixture, client, nodes[0]!).catch((error: Error) => {
      errors.push(error);
      messages.push(`${client.title}: ${error.message}`);
    });
  }
  if (errors.length > 0) throw combine(errors, messages.join('\n'));
}

export async function visit(
  fixture: Fixture,
  { title, obtain }: Client,
  akamu: AkamuProcess,
): Promise<void> {
  const label = title.toLowerCase().replace(/[^a-z]+/g, '-');
  const name = fixture.host(label);
  const home = fixture.path(label);
  mkdirSync(home);
  const { directoryUrl, trustFile } = akamu;
  const { httpPort, tlsAlpnPort } = fixture;
  const chainFile = await obtain({ directoryUrl, trustFile, name, home, httpPort, tlsAlpnPort });
  await verifyChain({ chainFile, akamu }, [name]);
}
