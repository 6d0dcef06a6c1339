// Devices that enroll over EST with a password, and renew with their certificate.
// Invariant: there are always two nodes, and a device renews on the one that did not issue its
// certificate.

import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SoftToken } from '../../../io/pki/signer/testing/softhsm.ts';
import { runAkamu } from '../../rig/akamu-command.ts';
import type { AkamuProcess } from '../../rig/akamu-process.ts';
import { getText } from '../../rig/connection.ts';
import { createFleetKey, type EabKey } from '../../rig/est-client.ts';
import { BOUNCY_CASTLE } from '../clients/est/bouncy-castle.ts';
import type { EstClient, EstProgram } from '../clients/est/client.ts';
import { CURL } from '../clients/est/curl.ts';
import { Device, type DeviceOptions } from '../clients/est/device.ts';
import { STRONGSWAN } from '../clients/est/strongswan.ts';
import type { Fixture, ServerOptions } from '../fixture/fixture.ts';
import { expect, type Scenario } from '../scenario.ts';

const DOMAIN = 'devices.example.test';
const PROFILE_AND_SECOND_CA = `
[[ca]]
id = "lab"
common_name = "Lab CA"
key_type = "ec:P-384"
key_file = "ca/lab/key.pem"
cert_file = "ca/lab/cert.pem"

[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.router]
description = "routers"
eku = ["server_auth", "client_auth"]
subject.organization = "Routers"
`;

const CASES = [
  { title: 'enrolls over EST and renews on another node, also with labels', play: withLabels },
  { title: 'renews over EST after a new intermediate and a new root', play: withRollover },
  { title: 'enrolls over EST and renews with an RSA CA', play: withRsa },
  {
    title: 'enrolls over EST and renews with a CA key in SoftHSM',
    programs: ['softhsm2-util', 'pkcs11-tool'],
    play: withToken,
  },
];

export const EST_SCENARIOS: readonly Scenario[] = [BOUNCY_CASTLE, STRONGSWAN, CURL].flatMap(
  (program) =>
    CASES.map(({ title, programs = [], play }) => ({
      title: `${program.title} ${title}`,
      programs: [...new Set([...program.programs, ...programs, 'openssl'])],
      play: (fixture: Fixture) => play(fixture, program),
    })),
);

interface Site {
  readonly fixture: Fixture;
  readonly client: EstClient;
  readonly nodes: readonly [AkamuProcess, AkamuProcess];
  readonly eabKey: EabKey;
}

async function withLabels(fixture: Fixture, program: EstProgram): Promise<void> {
  const options = { ca: { is_default: true }, more: PROFILE_AND_SECOND_CA };
  const site = await openSite(fixture, program, options);
  await enrollAndRenew(site);
  const router = await enrollAndRenew(site, { label: 'router' });
  expect("the subject is the profile's", router.certificate.subject.includes('O=Routers'), true);
  await enrollAndRenew(site, { label: 'lab' }, join(site.nodes[0].caDirectory, 'lab/root.pem'));
}

async function withRsa(fixture: Fixture, program: EstProgram): Promise<void> {
  const site = await openSite(fixture, program, { caKeyType: 'rsa:2048' });
  const device = await enrollAndRenew(site, { hasRsaKey: true });
  const { publicKey } = new X509Certificate(readFileSync(site.nodes[0].issuerFile));
  expect("the CA's key type", publicKey.asymmetricKeyType, 'rsa');
  expect("the device's key type", device.certificate.publicKey.asymmetricKeyType, 'rsa');
}

async function withToken(fixture: Fixture, program: EstProgram): Promise<void> {
  const { uri, environment } = newToken(fixture);
  await enrollAndRenew(await openSite(fixture, program, { ca: { key_file: uri }, environment }));
}

async function withRollover(fixture: Fixture, program: EstProgram): Promise<void> {
  const site = await openSite(fixture, program, {});
  const [first, second] = site.nodes;
  const oldRootFile = fixture.path('old-root.pem');
  writeFileSync(oldRootFile, readFileSync(first.rootFile));
  const device = newDevice(site, { rootFile: oldRootFile });
  await device.fetchCas(first);
  await device.enroll(first, site.eabKey);

  await changeCa(site, 'renew', '--new-key', '--delay', '0');
  await renewWithNewIssuer(device, second);
  await device.verify(oldRootFile);

  const newKey = ['--new-root-key', fixture.path('new-root-key.pem')];
  const newRootFile = fixture.path('new-root.pem');
  writeFileSync(newRootFile, await changeCa(site, 'new-root', ...newKey, '--delay', '0'));
  await changeCa(site, 'switch-root');
  const cas = await renewWithNewIssuer(device, first);
  const { raw } = new X509Certificate(readFileSync(newRootFile));
  const hasNewRoot = cas.some((ca) => ca.raw.equals(raw));
  expect('a device with only the old root gets the new one', hasNewRoot, true);
  await device.verify(newRootFile);

  await enrollAndRenew(site, { label: 'default', rootFile: newRootFile }, newRootFile);
}

async function openSite(
  fixture: Fixture,
  program: EstProgram,
  options: ServerOptions,
): Promise<Site> {
  const each = { ...options, hasEst: true };
  const { nodes } = await fixture.cluster({ databases: ['sqlite', 'sqlite'], each });
  const home = fixture.path('client');
  mkdirSync(home);
  const client = await program.open(home);
  const eabKey = await createFleetKey(nodes[0]!, DOMAIN);
  return { fixture, client, nodes: [nodes[0]!, nodes[1]!], eabKey };
}

function newDevice({ fixture, client, nodes }: Site, options: Partial<DeviceOptions>): Device {
  const name = `${options.label ?? 'unlabeled'}.${DOMAIN}`;
  const { rootFile } = nodes[0];
  return new Device({ client, name, home: fixture.path(name), rootFile, ...options });
}

/** Both certificates must have a chain to `rootFile`. */
async function enrollAndRenew(
  site: Site,
  options: Partial<DeviceOptions> = {},
  rootFile: string = site.nodes[0].rootFile,
): Promise<Device> {
  const [first, second] = site.nodes;
  const device = newDevice(site, options);
  await device.fetchCas(first);
  await device.enroll(first, site.eabKey);
  await device.verify(rootFile);
  await device.renew(second);
  await device.verify(rootFile);
  return device;
}

/** Returns the certificates from `cacerts`. */
async function renewWithNewIssuer(
  device: Device,
  node: AkamuProcess,
): Promise<readonly X509Certificate[]> {
  const previous = device.certificate;
  const cas = await device.fetchCas(node);
  await device.renew(node);
  const issuer = cas.find(({ publicKey }) => device.certificate.verify(publicKey));
  expect('the same key signed both', issuer && previous.verify(issuer.publicKey), false);
  return cas;
}

/** Runs `akamu ca`, and waits until both nodes serve another chain. Returns the output. */
async function changeCa({ nodes }: Site, ...args: readonly string[]): Promise<string> {
  const [{ configFile, directory }] = nodes;
  const chainOf = ({ origin }: AkamuProcess) => getText(`${origin}/ca/chain`);
  const before = await chainOf(nodes[0]);
  const output = await runAkamu(['ca', ...args, '--yes', '--config', configFile], directory);
  for (const node of nodes) {
    await node.until('serve a new chain', async () => ((await chainOf(node)) ?? before) !== before);
  }
  return output;
}

/** Scenarios run side by side, so each passes its token's variable to its own nodes. */
function newToken(fixture: Fixture) {
  const uri = new SoftToken(fixture.path('softhsm')).uri('issuing');
  return { uri, environment: { SOFTHSM2_CONF: process.env['SOFTHSM2_CONF']! } };
}
