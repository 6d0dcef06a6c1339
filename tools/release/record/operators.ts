// What operators leave in a new fixture. When a release stores something new, add a step here.

import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { FaultyProvider } from '../../rig/faulty-provider.ts';
import { OpensslPki } from '../../rig/openssl-pki.ts';
import { type FixtureCluster, PORTS, untilAgreed } from '../nodes.ts';
import { ISSUER } from './config.ts';

/** As OpenSSL prints them. The first is imported without its certificate. */
export const IMPORTED_REVOCATIONS = ['0BADC0DE', '1001'];

/** Short, so that later certificates come from the new key. */
const NEW_KEY_DELAY_SECS = 10;
const CRL_CONFIG = '[old]\ndatabase = index.txt\ndefault_md = sha256\ndefault_crl_days = 30\n';

export async function runOperators(cluster: FixtureCluster, account: string): Promise<void> {
  const pki = new OpensslPki(join(cluster.testbed.directory, 'pki'));
  await manageAccess(cluster, account);
  await logIn(cluster);
  await importCertificates(cluster, pki);
  await changeKeys(cluster, pki);
  await manageCertificates(cluster);
}

async function manageAccess({ nodes, directory }: FixtureCluster, account: string): Promise<void> {
  const [first, second, third] = nodes;
  await third.command(`account deactivate ${account}`);
  await first.command('eab revoke client-2');
  await third.command('eab create --kid fleet --shared');
  await first.command('eab create --kid lab --shared --grant *.lab.fixture.test --profile mesh');
  const auditor = await second.command('operator create auditor-1 --role auditor --json');
  writeFileSync(join(directory, 'token.txt'), JSON.parse(auditor).token, { mode: 0o600 });
  await first.command('operator create contractor --role ca_ra --days 3650');
  await third.command('operator create former --role ca_ra');
  await third.command('operator disable former');
}

/** Plays the identity provider and the browser of a single sign-on. */
async function logIn({ nodes: [{ adminUrl }], ports }: FixtureCluster): Promise<void> {
  const provider = new FaultyProvider();
  await provider.start(ports.get(PORTS.provider));
  try {
    const providerUrl = provider.issuer;
    provider.issuer = ISSUER;
    provider.faults = {
      claims: { email: 'sso@fixture.test', email_verified: true, groups: ['security'] },
    };
    const { headers } = await fetch(`${adminUrl}/admin/ui/oidc/login`, { redirect: 'manual' });
    const { search } = new URL(headers.get('location')!);
    const granted = await fetch(`${providerUrl}/authorize${search}`);
    const query = new URLSearchParams(JSON.parse(await granted.text()));
    const cookie = headers.getSetCookie()[0]!.split(';')[0]!;
    const login = await fetch(`${adminUrl}/admin/ui/oidc/callback?${query}`, {
      headers: { cookie },
    });
    if (!login.ok) throw new Error(`single sign-on failed: ${await login.text()}`);
  } finally {
    await provider.close();
  }
}

/** Imports two certificates and a CRL, which OpenSSL signs with the CA's key. */
async function importCertificates({ nodes, directory }: FixtureCluster, pki: OpensslPki) {
  cpSync(join(directory, 'node1/ca/cert.pem'), pki.path('ca.pem'));
  cpSync(join(directory, 'node1/ca/key.pem'), pki.path('ca.key'));
  for (const serial of ['1000', '1001']) {
    const extensions = [
      'basicConstraints=CA:FALSE',
      'keyUsage=digitalSignature',
      `subjectAltName=DNS:imported-${serial}.fixture.test`,
    ];
    pki.certify(serial, { by: 'ca', serial: `0x${serial}`, extensions });
  }
  const index = IMPORTED_REVOCATIONS.map((serial) => {
    return `R\t491231000000Z\t260101000000Z\t${serial}\tunknown\t/CN=${serial}\n`;
  });
  writeFileSync(pki.path('index.txt'), index.join(''));
  writeFileSync(pki.path('ca.cnf'), CRL_CONFIG);
  pki.run(
    ...'ca -config ca.cnf -name old -cert ca.pem -keyfile ca.key -gencrl -out ca.crl'.split(' '),
  );
  await nodes[2].command(
    'cert import',
    ...['1000.pem', '1001.pem', 'ca.crl'].map((file) => pki.path(file)),
  );
}

async function changeKeys(cluster: FixtureCluster, pki: OpensslPki): Promise<void> {
  const [first, second, third] = cluster.nodes;
  await second.command('node rotate');
  await first.command('ca renew --yes');
  await first.command(`ca renew --new-key --delay ${NEW_KEY_DELAY_SECS} --yes`);
  await untilAgreed(cluster);
  await sleep(NEW_KEY_DELAY_SECS * 1000);
  await third.command('cluster rekey --yes');
  await untilAgreed(cluster);
  pki.certify('mesh');
  await first.command(
    'ca sign --name-constraints mesh.fixture.test --out mesh.crt --yes',
    pki.path('mesh.csr'),
  );
  await first.command('ca root-list --revoke 0a1b2c3d4e5f --reason superseded --force --yes');
}

async function manageCertificates({ nodes }: FixtureCluster): Promise<void> {
  const [first, second, third] = nodes;
  await second.command('cert create printer.fixture.test 192.0.2.7 --out printer.crt');
  await second.command('cert create spiffe://fixture.test/web --profile people --out web.crt');
  await third.command('cert create switch.fixture.test --out switch.crt');
  await third.command('revoke switch.crt --reason keyCompromise');
  await first.command(
    'cert create upn:carol@fixture.test --profile people --out carol.crt --common-name',
    'Carol Doe',
  );
  await third.command('cert renew carol.crt --out carol-new.crt');
  await second.command('revoke carol.crt --reason superseded');
  await first.command('recall start --name *.group1.fixture.test --as drill --yes');
  await second.command('cert prune --yes');
}
