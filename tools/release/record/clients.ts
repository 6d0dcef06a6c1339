// What ACME clients leave in a new fixture. Each request goes to a random node.

import { X509Certificate } from 'node:crypto';
import { AcmeClient, http01Solver } from '../../rig/acme-client.ts';
import { connectTo, type Signer, unexpected } from '../../rig/session.ts';
import { SigningKey } from '../../rig/signing-key.ts';
import type { FixtureCluster } from '../nodes.ts';
import { BASE_URL, EAB_KEYS } from './config.ts';

const FLEET_ACCOUNTS = 8;
const CERTIFICATES_PER_ACCOUNT = 8;
const DAY_SECS = 86_400;
/** RFC 5280 §5.3.1. */
const REASONS = { keyCompromise: 1, superseded: 4 } as const;

/** Returns the ID of an account that has certificates, for an operator to deactivate. */
export async function runClients({ nodes, testbed }: FixtureCluster): Promise<string> {
  const transport = connectTo(nodes.map(({ origin }) => origin));
  const solver = http01Solver(testbed.responder.keyAuthorizations);
  const newClient = () => new AcmeClient(`${BASE_URL}/acme/directory`, { transport, solver });
  try {
    const fleet = Array.from({ length: FLEET_ACCOUNTS }, newClient);
    for (const [index, client] of fleet.entries()) await runFleetHost(client, `group${index}`);
    await runBoundAccount(newClient());
    await runChangingAccount(newClient());
    await runSpecialOrders(newClient());
    return fleet[0]!.kid!.split('/').at(-1)!;
  } finally {
    transport.close();
  }
}

async function runFleetHost(client: AcmeClient, group: string): Promise<void> {
  await client.register();
  for (let host = 0; host < CERTIFICATES_PER_ACCOUNT; host++)
    await issue(client, [`host${host}.${group}`]);
  await client.newOrder({ identifiers: identifiersOf([`pending.${group}`]) });
}

async function runBoundAccount(client: AcmeClient): Promise<void> {
  const externalAccountBinding = await client.bindingFor('client-1', EAB_KEYS['client-1']);
  await client.register({ termsOfServiceAgreed: true, externalAccountBinding });
  await issue(client, ['bound', 'www.bound']);
  // A renewal, which reuses the authorizations.
  await issue(client, ['bound', 'www.bound']);
}

async function runChangingAccount(client: AcmeClient): Promise<void> {
  const { location: account } = await client.register();
  await client.step('contact', account, { contact: ['mailto:admin@fixture.test'] });
  const superseded = await issue(client, ['superseded']);
  await revoke(client, client, superseded.pem, REASONS.superseded);
  const leaked = await issue(client, ['leaked']);
  await revoke(client, { key: leaked.key }, leaked.pem, REASONS.keyCompromise);
  const { keyChange } = await client.session.directory();
  const next = new SigningKey();
  const inner = next.jws({ jwk: next.jwk }, keyChange, undefined, {
    account,
    oldKey: client.key.jwk,
  });
  await client.step('key-change', keyChange, inner);
}

async function runSpecialOrders(client: AcmeClient): Promise<void> {
  await client.register();
  await issue(client, ['mesh'], { profile: 'mesh' });
  await issue(client, ['tree'], { profile: 'mtc' });
  const endDate = new Date(Date.now() + 300 * DAY_SECS * 1000).toISOString();
  await issue(client, ['star'], {
    'auto-renewal': { 'end-date': endDate, lifetime: 30 * DAY_SECS },
  });
}

async function issue(client: AcmeClient, hosts: readonly string[], more: object = {}) {
  const key = new SigningKey();
  const identifiers = identifiersOf(hosts);
  const { pem } = await client.issue({
    order: { identifiers, ...more },
    csr: key.csr(identifiers),
  });
  return { key, pem };
}

async function revoke({ session }: AcmeClient, signer: Signer, pem: string, reason: number) {
  const { revokeCert } = await session.directory();
  const certificate = new X509Certificate(pem).raw.toString('base64url');
  const response = await session.post(signer, revokeCert, { certificate, reason });
  if (response.status !== 200) throw unexpected('revoke-cert', response);
}

function identifiersOf(hosts: readonly string[]) {
  return hosts.map((host) => ({ type: 'dns', value: `${host}.fixture.test` }) as const);
}
