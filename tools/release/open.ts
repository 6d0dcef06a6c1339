// Starts this build on a release's stored data, and checks that every node still shows all of it.
// The release's example config must also be valid, because backups contain such files.
// Invariant: the nodes' clock is set by the fixture, so the result does not depend on today's date.

import { execFileSync } from 'node:child_process';
import { cpSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { certificateTerms } from '../../core/features/acme/records/search-terms.ts';
import type { Json } from '../../core/lib/json.ts';
import { readRevocationList } from '../chaos/revocation-list.ts';
import { runAkamu } from '../rig/akamu-command.ts';
import { lostValues, requireNone, requireSameLines } from './compare.ts';
import { checkDevices, DEVICES_FILE } from './devices.ts';
import { loadDump } from './dump.ts';
import { type Check, EXAMPLE_CONFIG, type Fixture } from './fixture.ts';
import {
  DATABASE_SERVERS,
  type FixtureCluster,
  type FixtureNode,
  untilAgreed,
  VIEWS,
  withCluster,
} from './nodes.ts';
import { checkPeople, PEOPLE_FILE } from './people.ts';

/** How long the nodes seem to have been stopped. */
const DOWNTIME_MS = 3_600_000;
/** At every start, a node issues itself a certificate for its EST listener. */
const LISTENER_CERTIFICATE = /\|valid\|localhost$/;

export function checkStoredData(fixture: Fixture, check: Check): Promise<void> {
  return withCluster(DATABASE_SERVERS, async (cluster) => {
    const { nodes, testbed } = cluster;
    await check('the example config is valid', () => {
      cpSync(fixture.path(EXAMPLE_CONFIG), join(testbed.directory, EXAMPLE_CONFIG));
      return runAkamu(['config', 'check', '--config', EXAMPLE_CONFIG], testbed.directory);
    });
    await loadFixture(fixture, cluster);
    await Promise.all(nodes.map((node) => node.start()));
    for (const node of nodes) {
      await checkNode(node, fixture, check);
      await check(`${node.name} completes its search index`, () =>
        requireIndexed(node, cluster.clock.nowMs),
      );
    }
    // Renewals and logins add certificates, so they must follow the comparisons.
    if (fixture.has(DEVICES_FILE)) await checkDevices(cluster, check);
    if (fixture.has(PEOPLE_FILE)) await checkPeople(cluster, check);
    await check('the nodes agree', () => untilAgreed(cluster));
    if (fixture.has('answers.json')) await checkOperatorFiles(cluster, fixture, check);
  });
}

/** Gives the nodes their files and databases, and sets their clock. */
export async function loadFixture(
  fixture: Fixture,
  { directory, nodes, clock }: FixtureCluster,
): Promise<void> {
  execFileSync('tar', ['-xzf', fixture.path('files.tgz'), '--no-same-owner', '-C', directory]);
  const stoppedMs = Math.round(statSync(join(directory, 'node1/akamu.db')).mtimeMs);
  await clock.skip(stoppedMs + DOWNTIME_MS - clock.nowMs);
  for (const node of nodes) {
    node.configure(fixture.read(`${node.name}.toml`));
    if (node.database) await loadDump(node.database, fixture.path(node.dumpFile));
  }
}

async function checkNode(node: FixtureNode, fixture: Fixture, check: Check): Promise<void> {
  for (const view of VIEWS) {
    const released = fixture.readLines(`${view.name}.txt`);
    await check(`${node.name} has the ${released.length} ${view.name}`, async () => {
      const isNewListener = (row: string): boolean =>
        fixture.has(DEVICES_FILE) && LISTENER_CERTIFICATE.test(row) && !released.includes(row);
      const current = (await node.rows(view)).filter((row) => !isNewListener(row));
      requireSameLines(released, current);
    });
  }
  if (fixture.has('crl.txt')) {
    await check(`${node.name} has the imported revocations in its CRL`, async () => {
      const imported = fixture.readLines('crl.txt');
      const listed = (await crlSerials(node)).filter((serial) => imported.includes(serial));
      requireSameLines(imported, listed);
    });
  }
  if (!fixture.has('answers.json')) return;
  const outputs: Record<string, Json> = JSON.parse(fixture.read('answers.json'));
  for (const [command, released] of Object.entries(outputs)) {
    await check(`${node.name} keeps the output of akamu ${command}`, async () => {
      requireNone('missing', lostValues(released, await node.json(command)));
    });
  }
}

/** Uses the token, the state of a log auditor and the backup that the release wrote. */
async function checkOperatorFiles(
  { nodes }: FixtureCluster,
  fixture: Fixture,
  check: Check,
): Promise<void> {
  const [, second, third] = nodes;
  await check('a stored token works', () => third.remoteCommand('cert list', 'token.txt'));
  await check('the audit log verifies', () => second.command('audit verify'));
  await check('the issuance log verifies', () => third.command(`log verify ${third.origin}`));
  await check('the backup can be restored', async () => {
    await second.stop();
    second.configure(fixture.read('node2.toml'), 'sqlite://restored.db');
    await second.command('restore node2.backup');
  });
}

async function requireIndexed(node: FixtureNode, nowMs: number): Promise<void> {
  // This search waits for every term that the node adds.
  await node.command('cert list --name none --group none');
  const records = await node.query(
    `SELECT id, fields FROM records WHERE kind = 'certificate' AND expires_ms > ${nowMs}`,
  );
  const expected = records.flatMap(([id, fields]) => {
    return certificateTerms(JSON.parse(String(fields))).map(({ term }) => `${id} ${term}`);
  });
  if (expected.length === 0) throw new Error('the fixture has no unexpired certificate');
  const rows = await node.query('SELECT id, term FROM search_terms');
  const stored = new Set(rows.map((row) => row.join(' ')));
  requireNone(
    'missing',
    expected.filter((each) => !stored.has(each)),
  );
}

/** In upper-case hexadecimal. */
export async function crlSerials({ origin }: FixtureNode): Promise<readonly string[]> {
  const response = await fetch(`${origin}/ca/default/crl`);
  if (!response.ok) throw new Error(`HTTP ${response.status} ${await response.text()}`);
  return [...readRevocationList(await response.bytes()).entries.keys()];
}
