// The findings of three real processes through routine maintenance, and when nodes stay away.

import { X509Certificate } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { AcmeClient, http01Solver } from '../../../../tools/rig/acme-client.ts';
import { getAdminText } from '../../../../tools/rig/admin.ts';
import type { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { TestCluster } from '../../../../tools/rig/cluster.ts';
import { untilEqual } from '../../../../tools/rig/cluster-status.ts';
import { makeCsr } from '../../../../tools/rig/csr.ts';
import { connectTo } from '../../../../tools/rig/session.ts';
import { openTestbed } from '../../../../tools/rig/testbed.ts';
import { until } from '../../../../tools/rig/until.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import type { FindingList } from '../../overview/schemas.ts';
import { SHUTDOWN_GRACE_MS } from '../restart-grace.ts';

const POLL_MS = 250;

const testbed = await openTestbed();
const cluster = await TestCluster.start({
  ...testbed,
  databases: ['sqlite', 'sqlite', 'sqlite'],
  isDirect: true,
  each: { gossip: { interval_secs: 5 } },
});
const { nodes } = cluster;
test.before(async () => void (await untilEqual(nodes)));
test.after(() => cluster.close().finally(() => testbed.close()));

function akamu(node: AkamuProcess, line: string): ReturnType<typeof runCommand> {
  return runCommand([...line.split(' '), '--config', node.configFile]);
}

async function succeed(node: AkamuProcess, line: string): Promise<void> {
  const { code, out, err } = await akamu(node, line);
  assert.is(code, 0, `${line}: ${out}${err}`);
}

/** The errors and warnings of a node, or none if it is not ready. */
async function problemsOf(node: AkamuProcess): Promise<readonly string[]> {
  const text = (await node.isReady()) ? await getAdminText(node, '/admin/findings') : undefined;
  // It may have begun to stop in between.
  if (text === undefined || !(await node.isReady())) return [];
  return (JSON.parse(text) as FindingList).findings
    .filter(({ severity }) => severity !== 'advice')
    .map(({ code, message }) => `${code}: ${message}`);
}

/** What the nodes report while `work` runs, and right after it. */
async function problemsDuring(work: () => Promise<void>): Promise<readonly string[]> {
  const seen = new Set<string>();
  const poll = async (): Promise<void> => {
    for (const problem of (await Promise.all(nodes.map(problemsOf))).flat()) seen.add(problem);
  };
  let isWorking = true;
  const keepPolling = async (): Promise<void> => {
    while (isWorking) await Promise.all([poll(), sleep(POLL_MS)]);
    await poll();
  };
  const working = work().finally(() => {
    isWorking = false;
  });
  await Promise.all([working, keepPolling()]);
  return [...seen];
}

/** Gets two certificates from a node, and revokes one. */
async function issueAndRevoke(node: AkamuProcess): Promise<void> {
  const solver = http01Solver(testbed.responder.keyAuthorizations);
  const client = new AcmeClient(node.directoryUrl, { solver, transport: connectTo([node.origin]) });
  const issue = (value: string) => {
    const csr = Buffer.from(makeCsr(value)).toString('base64url');
    return client.issue({ order: { identifiers: [{ type: 'dns', value }] }, csr });
  };
  try {
    await client.register();
    await issue('kept.example.test');
    const { raw } = new X509Certificate((await issue('revoked.example.test')).pem);
    const { revokeCert } = await client.session.directory();
    await client.step('revoke', revokeCert, { certificate: raw.toString('base64url') });
  } finally {
    client.close();
  }
}

/** Waits until `akamu cluster status` on the node fails. */
function untilDegraded(node: AkamuProcess): Promise<void> {
  const fails = async () => (await akamu(node, 'cluster status')).code === 1;
  return until(fails, () => cluster.logTails(), undefined, POLL_MS);
}

test('a renewal, a rollover and a new root cause no error or warning', async () => {
  allowWarnings('clients that do not trust');
  const rootKey = `--root-key ${nodes[0]!.caDirectory}/root-key.pem`;
  const problems = await problemsDuring(async () => {
    await Promise.all(nodes.map(issueAndRevoke));
    for (const line of [
      `ca renew ${rootKey}`,
      `ca renew --new-key --delay 0 ${rootKey}`,
      `ca new-root --delay 0 ${rootKey} --new-root-key ${testbed.directory}/root-key-2.pem`,
      'ca switch-root',
    ]) {
      await succeed(nodes[0]!, line);
      await Promise.all(nodes.map(issueAndRevoke));
    }
  });
  assert.equal(problems, []);
});

test('a rolling restart causes no error or warning, but cluster status shows it', async () => {
  for (const node of nodes) {
    const stoppedMs = performance.now();
    const problems = await problemsDuring(async () => {
      await node.stop();
      for (const peer of nodes.filter((other) => other !== node)) {
        await issueAndRevoke(peer);
        await untilDegraded(peer);
      }
      await node.startListening();
      await succeed(node, 'ready --wait');
    });
    // An overloaded machine may take so long that the node is rightly reported.
    const isLate = performance.now() - stoppedMs >= SHUTDOWN_GRACE_MS;
    assert.equal(
      problems.filter((problem) => !(isLate && problem.startsWith('node-unreachable'))),
      [],
    );
  }
});

test('a node that crashes is reported, and so is one that stops and stays away', async () => {
  await nodes[1]!.stop();
  await nodes[2]!.kill();
  const expected = nodes
    .slice(1)
    .map(({ adminUrl }) => `node-unreachable: Node ${new URL(adminUrl).host} is unreachable`);
  let problems: readonly string[] = [];
  const reportsBoth = async (): Promise<boolean> => {
    problems = await problemsOf(nodes[0]!);
    return expected.every((problem) => problems.includes(problem));
  };
  await until(reportsBoth, () => problems.join('\n'), 4 * SHUTDOWN_GRACE_MS, POLL_MS);
  assert.is((await akamu(nodes[0]!, 'status')).code, 1);
});

test.run();
