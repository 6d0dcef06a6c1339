// Every way of issuing, under each CA of the shared installation. A client must be able to verify its
// certificate with nothing but what it was sent, and that CA's root.

import { randomBytes, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Enrollment } from '../../core/features/acme/records/enrolled.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { generateCaKey } from '../../io/pki/x509/keys.ts';
import { makeCsr } from '../../io/pki/x509/make-csr.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { FaultyProvider } from '../../tools/rig/faulty-provider.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { FileNode } from '../features/cluster/testing/file-node.ts';
import {
  akamu,
  certificatesIn,
  createKey,
  Device,
  json,
  send,
} from '../features/enrollment/testing/device.ts';
import { Issuer, section } from '../features/enrollment/testing/issuer.ts';
import {
  chainIn,
  JANE,
  logIn,
  peopleSettings,
  unpack,
} from '../features/enrollment/testing/person.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { configOf, configText, LAB_CA, MAIN_CA } from '../testing/installation.ts';
import { standInValidator } from '../testing/member.ts';

allowWarnings('it names no CRL', 'the new key goes');

type Way = (ca: string) => Promise<readonly X509Certificate[]>;

const provider = new FaultyProvider();
const issuer = new Issuer();
let node: FileNode;

function profilesOf(ca: string): string {
  const profile = (name: string, settings: string) =>
    `[profiles.providers.local.profiles.${ca}-${name}]\ndescription = "${name}"\nca = "${ca}"\n${settings}\n`;
  return [
    profile('web', 'validity_days = 10'),
    profile('ci', `validity_days = 1\nallowed_identifiers = ['uri:spiffe://ci\\.test/.+']`),
    section(issuer.url).replace('tokens.ci', `tokens.${ca}-ci`),
    peopleSettings(provider.issuer, `${ca}-staff`).replace('eku', `ca = "${ca}"\neku`),
  ].join('');
}

test.before(async () => {
  await Promise.all([provider.start(), issuer.start()]);
  provider.faults = { claims: JANE };
  node = await FileNode.create();
  node.validator = standInValidator();
  const address = async () => `"127.0.0.1:${await freeStablePort()}"`;
  const listeners = `listen_addr = ${await address()}\nest_listen_addr = ${await address()}\n`;
  const sections = `[admin]\nlisten_addr = ${await address()}\n[tls]\nenabled = false
[database]\nurl = "sqlite://${node.data}/akamu.db"\n[server]\nstar_max_duration_secs = 2592000
[profiles.providers.local]\ntype = "builtin"\n${profilesOf(MAIN_CA)}${profilesOf(LAB_CA)}`;
  node.edit(() => listeners + configText(node.data, '', sections));
  await node.start();
});
test.after(async () => {
  await Promise.all([node.stop(), provider.close()]);
});

function csrFor(commonName: string): string {
  const key = generateCaKey('ec:P-256', randomBytes);
  return Buffer.from(makeCsr({ key, names: [], commonName })).toString('base64');
}

/** Without a profile, the order goes to the CA's own directory. */
async function order(
  ca: string,
  fields: { profile?: string; 'auto-renewal'?: object } = {},
  form = '',
) {
  const client = new AcmeClient(fields.profile ? '/acme' : `/acme/${ca}`);
  await client.register(node.server);
  const { url, pem } = await client.certificate([node.server], 'www.net.test', fields);
  return chainIn(form ? (await client.post(node.server, url.replace(/(?=\?|$)/, form))).body : pem);
}

/** EST sends the CA's certificates in a response of their own. */
async function overEst(label: string, operation: string, csr: string, options: object) {
  const path = `/.well-known/est/${label}`;
  const issued = certificatesIn(await send(node, `${path}/${operation}`, options, csr));
  return [...issued, ...certificatesIn(await send(node, `${path}/cacerts`))];
}

async function enroll(ca: string, device = new Device('router.net.test')) {
  return overEst(ca, 'simpleenroll', device.csr, { auth: (await createKey(node)).auth });
}

/** Runs a command that writes a chain. `@csr` is a file with a CSR. */
async function written(line: string, ...more: string[]): Promise<X509Certificate[]> {
  const [csr, out] = [join(node.directory, 'csr.der'), join(node.directory, 'out.pem')];
  writeFileSync(csr, Buffer.from(csrFor('host.net.test'), 'base64'));
  await akamu(node, ...line.replace('@csr', csr).split(' '), ...more, '--force', '--out', out);
  return chainIn(readFileSync(out, 'utf8'));
}

const ENROLLED: Record<Enrollment, Way> = {
  'est-password': enroll,
  'est-certificate': async (ca) => {
    const device = new Device('switch.net.test');
    [device.certificate] = await enroll(ca, device);
    return overEst(ca, 'simplereenroll', device.csr, device.identity);
  },
  'est-token': (ca) => {
    const headers = { authorization: `Bearer ${issuer.token()}` };
    return overEst(`${ca}-ci`, 'simpleenroll', csrFor('job'), { headers });
  },
  login: async (ca) => unpack(await logIn(node, `/login/${ca}-staff`)).chain,
};

const WAYS: Record<string, Way> = {
  ...ENROLLED,
  'an order': order,
  'an order with its root': (ca) => order(ca, {}, '/full'),
  'an order with a profile': (ca) => order(ca, { profile: `${ca}-web` }),
  'a STAR order': (ca) => {
    const end = new Date(Date.now() + 5 * DAY_MS).toISOString();
    return order(ca, { 'auto-renewal': { 'end-date': end, lifetime: 86_400 } });
  },
  'cert sign': (ca) => written('cert sign @csr --ca', ca),
  'cert create': (ca) =>
    written('cert create nas.net.test --key-type ed25519 --profile', `${ca}-web`),
  'cert renew': async (ca) =>
    written('cert renew', (await written('cert sign @csr --ca', ca))[0]!.serialNumber),
  'ca sign': (ca) => written('ca sign @csr --name-constraints net.test --yes --ca', ca),
};

for (const ca of [MAIN_CA, LAB_CA]) {
  for (const [name, obtain] of Object.entries(WAYS)) {
    test(`${name} under CA ${ca} delivers a chain to its root, and nothing of the other CA`, async () => {
      const config = configOf(node.data).ca.find(({ id }) => id === ca)!;
      const root = new X509Certificate(readFileSync(config.rootCertFile));
      const [leaf, ...others] = await obtain(ca);
      const chain = [leaf!, ...others.filter(({ raw }) => !raw.equals(root.raw)), root];
      for (const [at, parent] of chain.slice(1).entries()) {
        const isSigned = chain[at]!.checkIssued(parent) && chain[at]!.verify(parent.publicKey);
        assert.ok(
          isSigned,
          `${chain[at]!.issuer} must be followed by it, not by ${parent.subject}`,
        );
      }
      if (leaf!.ca) return;
      assert.is((await json(node, 'cert', 'show', leaf!.serialNumber)).ca, ca);
      const days = (Date.parse(leaf!.validTo) - Date.now()) / DAY_MS;
      const hasOwnLifetime = /profile|STAR|create|token|login/.test(name);
      assert.is(Math.round(days) === config.validityDays, !hasOwnLifetime, `it lasts ${days} days`);
    });
  }
}

test.run();
