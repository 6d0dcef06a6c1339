// Every background job runs on two nodes whose local states differ, under the server's scheduler.
// Invariant: a job without a case fails the first test.

import { X509Certificate } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { diskReading } from '../../core/features/acme/orders/disk-reserve.ts';
import { JOBS_LEASE } from '../../core/features/cluster/jobs-lease.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { allowWarnings, NODE_STOPS } from '../../io/testing/warnings.ts';
import { FaultyProvider } from '../../tools/rig/faulty-provider.ts';
import { MailServer } from '../features/acme/validate/testing/mail-server.ts';
import { holdsJobsLease } from '../features/cluster/jobs-lease.ts';
import { FileNode } from '../features/cluster/testing/file-node.ts';
import { akamu } from '../features/enrollment/testing/device.ts';
import { peopleSettings } from '../features/enrollment/testing/person.ts';
import { saveBackupTime } from '../features/installation/backup-time.ts';
import type { OperatorSide } from '../node/engine.ts';
import type { Task } from '../node/jobs.ts';
import { fixSuite } from '../testing/fixes.ts';
import { labSection } from '../testing/installation.ts';
import { startTasks } from './testing/background.ts';

interface Case {
  /** Continues `[notices]`. */
  readonly settings?: () => string;
  readonly warnings?: readonly RegExp[];
  readonly run: () => Promise<void>;
}

const test = fixSuite();
const provider = new FaultyProvider();
/** Each node has its own mail server, which shows who has sent a mail. */
const mailServers = new Map<FileNode, MailServer>();
const schedulers = new Map<object, Awaited<ReturnType<typeof startTasks>>>();
/** It holds the jobs lease, until it stops. */
let holder: FileNode;
let other: FileNode;

test.before(() => provider.start());
test.after(() => provider.close());
test.after(() => mailServers.forEach((server) => void server.close()));

// A repair restarts a node's core, which its peer may notice.
allowWarnings(...NODE_STOPS);

const CASES: Readonly<Record<string, Case>> = {
  'each node: run the health checks, each node: send notifications': {
    settings: () => 'mail_to = ["ops@ca.test"]',
    warnings: [/code="disk-low"/],
    run: async () => {
      const nearlyFull = Promise.resolve(diskReading(5e9, 100e9, undefined));
      other.server.disk.measured = nearlyFull;
      await runJobs();
      assert.equal(mailed(/disk on \w+/), [[], ['disk on other']]);
      // The record of that mail must not suppress one for the same problem on another node.
      await replicate(other);
      holder.server.disk.measured = nearlyFull;
      await runJobs();
      assert.equal(mailed(/disk on \w+/), [['disk on holder'], ['disk on other']]);
    },
  },
  'each node: save the cluster secret': {
    warnings: [/cannot save the cluster secret/, /cannot read its journal.*ENOTDIR/],
    run: async () => {
      const folder = `${other.directory}/secret`;
      // Unlike permissions, a file in place of the directory also stops root.
      writeFileSync(folder, '');
      const paths = `cluster_secret_file = "${folder}/file"\njournal_dir = "${other.data}/ca"`;
      other.edit((text) => `${text}\n[server]\n${paths}`);
      await other.restart();
      await runJobs();
      const failures = () => onBoth(({ server }) => server.secret.failures.length);
      assert.equal(failures(), [0, 1]);
      rmSync(folder);
      await runJobs();
      assert.equal(failures(), [0, 0]);
      assert.equal(readFileSync(`${folder}/file`), readFileSync(holder.server.secret.file));
    },
  },
  'each node: compare the database with its journal': {
    warnings: [/lost rows/, /from the journal/, /journal replayed/, /replicas have diverged/],
    run: async () => {
      const serial = await issue(other, 'a.test', '--ca', 'lab');
      await akamu(other, 'revoke', serial);
      await awaitState('revoked', serial);
      sql(other, `DELETE FROM records WHERE id = '${serial}' RETURNING id`);
      for (const { server } of [holder, other]) server.journal.rows.dueMonoMs = 0;
      await runJobs();
      await awaitState('revoked', serial);
      const hasRepaired = onBoth(({ lines }) => lines.join().includes('from the journal'));
      assert.equal(hasRepaired, [false, true]);
    },
  },
  'each node: complete the search index': {
    run: async () => {
      await replicate(holder);
      await other.stop();
      const rows = "FROM search_terms WHERE term LIKE 'holder%' OR term LIKE 'renews:%'";
      const terms = (node: FileNode) => sql(node, `SELECT * ${rows} ORDER BY term, id`);
      const complete = terms(holder);
      sql(other, `DELETE ${rows} RETURNING id`);
      // The searches of the health checks would also complete it.
      other.checks = [];
      assert.not.equal(terms(await other.start()), complete);
      await runJobs();
      assert.equal(onBoth(terms), [complete, complete]);
    },
  },
  'one node: send notifications': {
    settings: () => 'mail_to = ["ops@ca.test"]',
    warnings: [/code="backups-stopped"/],
    run: async () => {
      // It takes three backups to show a schedule, and neither node has made that many.
      saveBackupTime(other.server.config, 'keys', Date.now() - 12 * DAY_MS);
      saveBackupTime(other.server.config, 'data', Date.now() - 11 * DAY_MS);
      await runJobs();
      await replicate(other);
      saveBackupTime(holder.server.config, 'data', Date.now() - 10 * DAY_MS);
      await runJobs();
      await takeOver();
      assert.match(other.lines.join(), 'backups have stopped');
      assert.equal(mailed(/backups have stopped/), [['backups have stopped'], []]);
    },
  },
  'one node: send reminders': {
    settings: () => `${peopleSettings(provider.issuer)}remind_days = 10`,
    run: async () => {
      const logIn = (node: FileNode, user: string, days: string) =>
        issue(node, `${user}@example.com`, '--profile', 'staff', '--days', days);
      await logIn(other, 'not-due', '20');
      await awaitState('valid', await logIn(holder, 'ann', '5'), await logIn(other, 'bob', '6'));
      await runJobs();
      await takeOver();
      assert.equal(mailed(/[\w-]+(?=@example\.com)/), [['ann', 'bob'], []]);
    },
  },
  'one node: process recalled certificates': {
    warnings: [/code="recall-deadline"/],
    run: async () => {
      const spared = await issue(other, 'spared.test');
      const recalled = await Promise.all(onBoth((node) => issue(node, 'a.test', '--ca', 'lab')));
      await awaitState('valid', ...recalled);
      await akamu(other, 'recall', 'start', '--ca', 'lab', '--revoke-in', '0', '--yes');
      await replicate(other);
      await runJobs();
      await awaitState('revoked', ...recalled);
      await awaitState('valid', spared);
    },
  },
  'one node: apply imported revocations': {
    run: async () => {
      await holder.stop();
      const serial = await issue(other, 'a.test', '--ca', 'lab');
      await other.stop();
      const options = ['--without-certificate', '--ca', 'lab', '--force'];
      await akamu(await holder.start(), 'revoke', serial, ...options);
      await other.start();
      await awaitState('valid', serial);
      await runJobs();
      await awaitState('revoked', serial);
    },
  },
};

function nameOf(job: Task): string {
  return `${'runsOnEveryNode' in job ? 'each' : 'one'} node: ${job.what}`;
}

function onBoth<T>(read: (node: FileNode) => T): T[] {
  return [holder, other].map(read);
}

/** Gives the lease to the last node. Two rounds show a job that repeats its effect. */
async function runJobs(nodes = [other, holder]): Promise<void> {
  const last = nodes.at(-1)!;
  await last.until('lead', () => holdsJobsLease(last.server.engine.operator() as OperatorSide));
  const lease = `SELECT id FROM records WHERE id = '${JOBS_LEASE}'`;
  await other.until('know of the lease', () => sql(other, lease).length > 0);
  for (const node of [...nodes, ...nodes]) {
    if (!schedulers.has(node.server)) schedulers.set(node.server, await startTasks(node));
    await schedulers.get(node.server)!.tick();
  }
  const called = [...schedulers.get(nodes[0]!.server)!.called].map(nameOf);
  if (nodes[0] !== last) assert.not.match(called.join(), 'one node', 'these jobs need the lease');
}

async function takeOver(): Promise<void> {
  await replicate(holder);
  await holder.stop();
  await runJobs([other]);
}

async function createNode(name: string, settings = '', gossip = ''): Promise<FileNode> {
  const node = await FileNode.create(`node_name = "${name}"\n${gossip}`);
  const url = await mailServers.getOrInsert(node, new MailServer()).listen();
  const notices = `[notices]\nsmtp_url = "${url}"\nmail_from = "ca@ca.test"\n${settings}\n`;
  node.edit((text) => text + labSection(node.data) + (settings && notices));
  return node;
}

async function issue(node: FileNode, name: string, ...options: string[]): Promise<string> {
  const file = `${node.directory}/${name}.pem`;
  const key = ['--key-type', 'ec:P-256', '--key-out', file];
  await akamu(node, 'cert', 'create', name, '--out', file, ...key, ...options);
  return new X509Certificate(readFileSync(file)).serialNumber.toLowerCase();
}

function sql(node: FileNode, text: string): unknown[][] {
  const connection = connectSqlite(`${node.data}/akamu.db`, 5000);
  const rows = connection.prepare(text).all() as unknown[][];
  connection.close();
  return rows;
}

async function awaitState(state: string, ...serials: string[]): Promise<void> {
  const query = `SELECT id FROM records WHERE kind = 'certificate' AND state = '${state}'`;
  for (const node of [holder, other]) {
    const hasAll = () => new Set(sql(node, query).flat()).isSupersetOf(new Set(serials));
    await node.until(`have ${serials} as ${state}`, hasAll).then(() => node.ready());
  }
}

/** A node's writes arrive in order, so a new certificate brings the earlier ones. */
async function replicate(from: FileNode): Promise<void> {
  await awaitState('valid', await issue(from, 'later.test'));
}

/** The first match in each mail, by sender. */
function mailed(pattern: RegExp): string[][] {
  const sent = onBoth((node) => mailServers.get(node)!.mails);
  return sent.map((mails) => mails.flatMap(({ text }) => text.match(pattern)?.[0] ?? []).sort());
}

test('every job has a case', async () => {
  const { jobs } = await startTasks(await (await createNode('alone')).start());
  assert.equal(jobs.map(nameOf).sort(), Object.keys(CASES).join(', ').split(', ').sort());
});

for (const [name, { settings, warnings = [], run }] of Object.entries(CASES)) {
  test(name, async () => {
    allowWarnings(...warnings);
    holder = await (await createNode('holder', settings?.())).start();
    other = await createNode('other', settings?.(), `peers = ["${holder.url}"]`);
    const filter = (path: string) => !/root-key|journal|akamu\.db/.test(path);
    cpSync(holder.data, other.data, { recursive: true, filter });
    await other.start();
    await run();
  });
}

test.run();
