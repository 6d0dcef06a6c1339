// certbot and lego must not notice that a balancer sends each request to a random one of three
// nodes. Each node uses a different kind of database if the environment provides servers.
// Invariant: what each node recorded replays in the simulator.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestCluster } from '../../rig/cluster.ts';
import { untilSettled } from '../../rig/cluster-status.ts';
import { DATABASE_KINDS, missingFor } from '../../rig/databases.ts';
import { leafOf, verifyChain } from '../checks/openssl.ts';
import { replays } from '../checks/recording.ts';
import { Certbot } from '../clients/certbot.ts';
import { Lego } from '../clients/lego.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';
import { ocspAnswer } from './ocsp.ts';

const programs = ['certbot', 'lego', 'openssl', 'curl'] as const;

export const CLUSTER_SCENARIOS: readonly Scenario[] = [
  {
    title: 'certbot obtains, renews and revokes through three nodes without errors',
    programs,
    play: (fixture) => onCluster(fixture, certbotVisits),
  },
  {
    title: 'lego uses every challenge type and revokes through three nodes without errors',
    programs,
    play: (fixture) => onCluster(fixture, legoVisits),
  },
];

const SETTLE_MS = 60_000;
const POLL_MS = 100;

async function onCluster(
  fixture: Fixture,
  visit: (fixture: Fixture, cluster: TestCluster) => Promise<string>,
): Promise<void> {
  const databases = DATABASE_KINDS.map((kind) => {
    return missingFor(kind) === undefined ? kind : 'sqlite';
  });
  const cluster = await fixture.cluster({ databases, isRecorded: true });
  const revoked = await visit(fixture, cluster);
  await untilSettled(cluster.nodes, SETTLE_MS);
  const answers = cluster.origins.map((origin) => {
    return ocspAnswer(fixture, `${origin}/ca/ocsp`, cluster.nodes[0]!.issuerFile, revoked);
  });
  expect('different answers by OCSP', new Set(await Promise.all(answers)).size, 1);
  for (const origin of cluster.origins) await untilListed(fixture, `${origin}/ca/crl`, revoked);
  const idle = cluster.balancer.counts.filter((count) => count === 0);
  expect('nodes that clients never met', idle.length, 0);
  // This completes their recordings.
  await fixture.close();
  for (const { directory } of cluster.nodes) {
    const records = join(directory, 'records');
    for (const file of readdirSync(records)) await replays(join(records, file));
  }
}

/** Returns the serial number of the revoked certificate. */
async function certbotVisits(fixture: Fixture, cluster: TestCluster): Promise<string> {
  const certbot = new Certbot(fixture, cluster.nodes[0]!);
  const name = fixture.host('www');
  const other = fixture.host('other');
  await certbot.run(...certbot.http01([name]));
  await certbot.run(...certbot.http01([other]));
  await certbot.run('renew', '--force-renewal', '--no-random-sleep-on-renew');
  const renewed = certbot.archived(name, 2);
  await verifyChain(renewed, [name]);
  await verifyChain(certbot.issued(other), [other]);
  const revoke = ['revoke', '--cert-path', certbot.file(name, 'cert.pem')];
  await certbot.run(...revoke, '--no-delete-after-revoke');
  return leafOf(renewed).serialNumber;
}

async function legoVisits(fixture: Fixture, cluster: TestCluster): Promise<string> {
  const lego = new Lego(fixture, cluster.nodes[0]!);
  const www = fixture.host('www');
  const alpn = fixture.host('alpn');
  const zone = fixture.host('zone');
  await lego.run([www], 'http-01', [], 'run');
  await lego.run([alpn], 'tls-alpn-01', [], 'run');
  await lego.run([`*.${zone}`, zone], 'dns-01', [], 'run');
  await verifyChain(lego.issued(`*.${zone}`), [`*.${zone}`, zone]);
  await lego.run([www], 'http-01', [], 'renew', '--days', '365', '--no-random-sleep');
  await lego.run([www], 'http-01', [], 'revoke', '--keep');
  return leafOf(lego.issued(www)).serialNumber;
}

/** Checks with OpenSSL that every node's CRL lists the certificate. */
async function untilListed(fixture: Fixture, url: string, serial: string): Promise<void> {
  const file = fixture.path('list.crl');
  const endMs = performance.now() + SETTLE_MS;
  for (;;) {
    await succeed('curl', ['-fsS', '-o', file, url]);
    const crl = ['crl', '-inform', 'DER', '-in', file, '-noout', '-text'];
    const text = await succeed('openssl', crl);
    if (text.includes(serial.replace(/^0+/, ''))) return;
    if (performance.now() > endMs) throw new Error(`${url} does not list ${serial}:\n${text}`);
    await sleep(POLL_MS);
  }
}
