// Records this build's fixture: fills three nodes, and saves their data, the results that they give
// for it, and the build's interface.
// Invariant: a recording that fails leaves no fixture.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Json } from '../../../core/lib/json.ts';
import { startTokenIssuer } from '../../rig/token-issuer.ts';
import { DEVICES_FILE } from '../devices.ts';
import { saveDump } from '../dump.ts';
import { EXAMPLE_CONFIG, Fixture } from '../fixture.ts';
import { listInterface } from '../interface.ts';
import {
  DATABASE_SERVERS,
  type FixtureCluster,
  PORTS,
  untilAgreed,
  VIEWS,
  withCluster,
} from '../nodes.ts';
import { PEOPLE_FILE } from '../people.ts';
import { runClients } from './clients.ts';
import { configOf, PASSWORD_FILE, TOKEN_ISSUER, WORKLOAD_DOMAIN } from './config.ts';
import { runEnrollments } from './enrollments.ts';
import { runLogins } from './logins.ts';
import { IMPORTED_REVOCATIONS, runOperators } from './operators.ts';

/** Later releases must keep the JSON output of these. */
const COMMANDS = [
  'operator list',
  'account list',
  'eab list',
  'recall list',
  'audit list --limit 500',
];
const SHARED_CA_FILES = ['key.pem', 'cert.pem', 'root.pem', 'log-key.pem'];
const OPERATOR_FILES = ['token.txt', 'log-anchor.pem', 'log-anchor.pem.seen', 'node2.backup'];

export function recordFixture({ directory }: Fixture): Promise<void> {
  return withCluster(DATABASE_SERVERS, async (cluster) => {
    const draft = new Fixture(join(cluster.testbed.directory, 'fixture'));
    mkdirSync(draft.directory);
    // A node requests the issuer's keys when it starts.
    const port = cluster.ports.get(PORTS.tokenIssuer)!;
    const issuer = await startTokenIssuer(WORKLOAD_DOMAIN, { port, url: TOKEN_ISSUER });
    try {
      await start(cluster, draft);
      const showCommands = [
        ...(await runEnrollments(cluster, issuer)),
        ...(await runLogins(cluster)),
      ];
      await runOperators(cluster, await runClients(cluster));
      await untilAgreed(cluster);
      await saveResults(cluster, draft, [...COMMANDS, ...showCommands]);
      await saveData(cluster, draft);
    } finally {
      issuer.close();
    }
    draft.writeLines('interface.txt', await listInterface(cluster.testbed));
    cpSync(new URL(`../../../${EXAMPLE_CONFIG}`, import.meta.url), draft.path(EXAMPLE_CONFIG));
    cpSync(draft.directory, directory, { recursive: true });
  });
}

async function start({ nodes, directory }: FixtureCluster, fixture: Fixture): Promise<void> {
  const [first, second, third] = nodes;
  // Only a node without peers creates the key of the issuance log.
  first.configure(configOf(first.name, 0).replace(/^peers = .*/m, ''));
  await first.command('ca create');
  await first.start();
  await first.stop();
  for (const [index, node] of nodes.entries()) {
    const config = configOf(node.name, index);
    writeFileSync(fixture.path(`${node.name}.toml`), config);
    node.configure(config);
  }
  for (const { name } of [second, third]) {
    for (const file of SHARED_CA_FILES) {
      cpSync(join(directory, first.name, 'ca', file), join(directory, name, 'ca', file));
    }
  }
  writeFileSync(join(directory, PASSWORD_FILE), 'the password of a test fixture', { mode: 0o600 });
  await third.command('ca encrypt');
  await Promise.all(nodes.map((node) => node.start()));
}

async function saveResults(
  cluster: FixtureCluster,
  fixture: Fixture,
  commands: readonly string[],
): Promise<void> {
  const [first, second, third] = cluster.nodes;
  const anchor = await fetch(`${third.origin}/ca/log/anchor`);
  writeFileSync(join(cluster.directory, 'log-anchor.pem'), await anchor.text());
  await third.command(`log verify ${third.origin}`);
  await second.command('backup node2.backup');
  const outputs: Record<string, Json> = {};
  for (const command of commands) outputs[command] = await first.json(command);
  fixture.writeLines('answers.json', [JSON.stringify(outputs)]);
  fixture.writeLines('crl.txt', IMPORTED_REVOCATIONS);
  for (const view of VIEWS) fixture.writeLines(`${view.name}.txt`, await first.rows(view));
}

async function saveData(cluster: FixtureCluster, fixture: Fixture): Promise<void> {
  const { nodes, directory } = cluster;
  await untilAgreed(cluster);
  await Promise.all(nodes.map((node) => node.stop()));
  for (const { database, dumpFile } of nodes) {
    if (database) await saveDump(database, fixture.path(dumpFile));
  }
  const files = [...nodes.map(({ name }) => name), ...OPERATOR_FILES, DEVICES_FILE, PEOPLE_FILE];
  execFileSync('tar', ['-czf', fixture.path('files.tgz'), '-C', directory, ...files]);
}
