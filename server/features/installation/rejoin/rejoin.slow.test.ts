// `akamu node rejoin` with server processes. The two sides of a partition take turns to run.

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { type Callback, test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { AcmeClient, http01Solver } from '../../../../tools/rig/acme-client.ts';
import { fetchAdmin } from '../../../../tools/rig/admin.ts';
import type { AkamuOptions, AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { TestCluster } from '../../../../tools/rig/cluster.ts';
import { untilEqual } from '../../../../tools/rig/cluster-status.ts';
import { makeCsr } from '../../../../tools/rig/csr.ts';
import { connectTo } from '../../../../tools/rig/session.ts';
import { openTestbed, type Testbed } from '../../../../tools/rig/testbed.ts';
import { until } from '../../../../tools/rig/until.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import type { LogStatus } from '../../issuance-log/schemas.ts';

allowWarnings(
  'a node that was stolen before',
  'cannot check whether',
  'may be incomplete',
  'the backup is missing changes made',
  'the nodes listed as removed will',
);

type Nodes = readonly AkamuProcess[];

const LOG = '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\ncheckpoint_interval_secs = 1\n';

let testbed: Testbed;
/** Serial numbers. */
let issued: string[];
let revoked: string[];

function inCluster(
  size: number,
  options: Partial<AkamuOptions>,
  body: (...nodes: Nodes) => Promise<void>,
): Callback {
  return async () => {
    testbed = await openTestbed();
    [issued, revoked] = [[], []];
    const databases = Array.from({ length: size }, () => 'sqlite' as const);
    const each = { gossip: { interval_secs: 1, discovery: true }, ...options };
    let cluster: TestCluster | undefined;
    try {
      cluster = await TestCluster.start({ ...testbed, databases, each, isDirect: true });
      await untilEqual(cluster.nodes);
      await body(...cluster.nodes);
    } finally {
      await cluster?.close();
      testbed.close();
    }
  };
}

const run = (node: AkamuProcess, line: string) =>
  runCommand([...line.split(' '), '--config', node.configFile]);
const stop = (...nodes: Nodes) => Promise.all(nodes.map((node) => node.stop()));
const start = (...nodes: Nodes) => Promise.all(nodes.map((node) => node.start()));

async function akamu(node: AkamuProcess, line: string): Promise<string> {
  const { code, out, err } = await run(node, line);
  assert.is(code, 0, err);
  return out + err;
}

async function idOf(node: AkamuProcess): Promise<string> {
  return JSON.parse(await akamu(node, 'node identity --json')).node;
}

async function refuses(node: AkamuProcess, reason: string, flags = ' --yes'): Promise<void> {
  const before = await idOf(node);
  const { code, err } = await run(node, `node rejoin${flags}`);
  assert.is(code, 1);
  assert.match(err, reason);
  assert.is(await idOf(node), before);
}

/** Repeats a command until it ends with this code, and prints this text. */
async function untilPrints(node: AkamuProcess, line: string, text = '', code = 0): Promise<void> {
  let last = { code: -1, out: '', err: '' };
  const holds = async () => {
    last = await run(node, line);
    return last.code === code && last.out.replace(/\s+/g, ' ').includes(text);
  };
  await until(holds, () => `${line}: ${last.out}${last.err}\n${node.logTail()}`, 60_000, 300);
}

const untilRemoved = (node: AkamuProcess) =>
  untilPrints(node, 'cluster status', 'akamu node rejoin', 1);

/** Issues two certificates, and revokes one. */
async function write(node: AkamuProcess): Promise<void> {
  const solver = http01Solver(testbed.responder.keyAuthorizations);
  const client = new AcmeClient(node.directoryUrl, { solver, transport: connectTo([node.origin]) });
  try {
    await client.register();
    for (const value of ['kept.example.test', 'revoked.example.test']) {
      const csr = Buffer.from(makeCsr(value)).toString('base64url');
      const { pem } = await client.issue({ order: { identifiers: [{ type: 'dns', value }] }, csr });
      issued.push(new X509Certificate(pem).serialNumber.toLowerCase());
    }
  } finally {
    client.close();
  }
  revoked.push(issued.at(-1)!);
  await akamu(node, `revoke ${issued.at(-1)}`);
}

/** The first node of each side removes that of the other, and then writes alone. All end stopped. */
async function removeEachOther(...sides: readonly [Nodes, Nodes]): Promise<void> {
  const ids = await Promise.all(sides.map(([first]) => idOf(first!)));
  await stop(...sides.flat());
  for (const [at, side] of sides.entries()) {
    await start(...side);
    await akamu(side[0]!, `node remove ${ids[1 - at]}`);
    await stop(...side.slice(1));
    await write(side[0]!);
    await stop(side[0]!);
  }
}

async function haveAllData(...nodes: Nodes): Promise<void> {
  await untilEqual(nodes);
  for (const node of nodes) {
    await untilPrints(node, 'cluster status');
    const listed = await akamu(node, 'cert list --json');
    for (const serial of issued) assert.match(listed, serial);
    const hasRevocations = async () => {
      const der = await (await fetch(`${node.origin}/ca/crl`)).arrayBuffer();
      const serials = parseCrl(new Uint8Array(der)).revoked.map(({ serial }) => serial);
      return serials.sort().join() === revoked.toSorted().join();
    };
    await until(hasRevocations, () => 'the CRL must have the revocations of both sides');
    assert.not.match((await run(node, 'status --json')).out, /"error"|"journal-|"data-/);
  }
}

/** Waits until all of them vote, and have logged every certificate. */
async function shareLog(...nodes: Nodes): Promise<void> {
  for (const node of nodes) {
    const holds = async () => {
      const status = (await (await fetchAdmin(node, '/admin/log')).json()) as LogStatus;
      const { voters, waiting, size } = status;
      const voting = voters.filter(({ votes }) => votes);
      return voting.length === nodes.length && waiting === 0 && size >= issued.length;
    };
    await until(holds, () => node.logTail());
  }
}

function editConfig({ configFile }: AkamuProcess, from: string, to: string): void {
  writeFileSync(configFile, readFileSync(configFile, 'utf8').replace(from, to));
}

function copyCaFile(name: string, from: AkamuProcess, to: AkamuProcess): void {
  copyFileSync(join(from.caDirectory, name), join(to.caDirectory, name));
}

test(
  'nodes that know only of their own removal of the other merge their data',
  inCluster(2, {}, async (a, b) => {
    const former = [await idOf(a), await idOf(b)];
    await removeEachOther([a], [b]);
    await start(a);
    await refuses(a, 'the node is running');
    await refuses(b, `would stop the node at ${a.adminUrl}`);
    assert.is(await a.unreadiness(), undefined);
    await stop(a);
    const plan = await akamu(b, 'node rejoin --dry-run');
    assert.match(plan, `${former[0]} at ${a.adminUrl}`);
    assert.match(plan, 'will stop serving');
    assert.not.match(plan, 'cannot check');
    const proxy = createServer((_, response) => response.writeHead(502).end());
    await once(proxy.listen(Number(new URL(a.adminUrl).port), '127.0.0.1'), 'listening');
    try {
      await refuses(b, `cannot identify the server at ${a.adminUrl}`);
      await refuses(b, `cannot check whether ${a.adminUrl} is stopped: the response`, ' --force');
      await akamu(b, 'node rejoin --force --dry-run');
    } finally {
      await once(proxy.close(), 'close');
    }
    await refuses(b, 'pass --yes', '');
    const { out: listed } = await run(a, 'node rejoin --dry-run');
    assert.match(listed, former[1]!);
    for (const node of [a, b]) await akamu(node, 'node rejoin --yes');
    assert.match(await akamu(a, 'node rejoin --yes'), '(no change)\nnext: start it');
    assert.is((await run(a, 'node rejoin')).out, listed);

    // It must keep looking for its peer, also after a restart, and report that one as missing.
    await start(a);
    await untilPrints(a, 'audit list --json', 'node rejoined');
    await untilPrints(a, 'cluster status', `${b.adminUrl} has not been reached`, 1);
    await stop(a);
    await start(a, b);
    await haveAllData(a, b);
    for (const id of former) await untilPrints(a, 'audit list --json', `"former":"${id}"`);
    assert.is((await akamu(a, 'audit list --json')).match(/"former"/g)?.length, 2);
    await akamu(a, 'audit verify');
    await stop(a);
    await refuses(a, 'still a member');
  }),
);

test(
  'a node that was stopped by the rejoining one follows it',
  inCluster(2, { gossip: { interval_secs: 1 } }, async (a, b) => {
    await removeEachOther([a], [b]);
    await akamu(b, 'node rejoin --yes');
    await Promise.all([a.startListening(), b.start()]);
    await untilRemoved(a);
    await write(b);
    await stop(a);
    await akamu(a, 'node rejoin --yes');
    await start(a);
    await haveAllData(a, b);
  }),
);

test(
  'nodes that have both learned of their removal merge their data',
  inCluster(4, {}, async (a, b, c, d) => {
    await removeEachOther([a, c], [b, d]);
    await start(c, d);
    await untilEqual([c, d]);
    await Promise.all([a.startListening(), b.startListening()]);
    for (const node of [a, b]) await untilRemoved(node);
    await stop(a, b);
    for (const node of [a, b]) await akamu(node, 'node rejoin --yes');
    await start(a, b);
    await haveAllData(a, b, c, d);
  }),
);

test(
  'a removal that only the journal has counts too',
  inCluster(2, {}, async (a, b) => {
    const backup = join(testbed.directory, 'b.backup');
    await akamu(b, `backup ${backup}`);
    await stop(a);
    await akamu(b, `node remove ${await idOf(a)}`);
    await stop(b);
    await akamu(b, `restore ${backup} --force --yes`);
    await start(a);
    await refuses(b, 'would stop the node');
  }),
);

test(
  'a removed node rejoins after a rotation of the secret, and votes in the issuance log again',
  inCluster(2, { more: LOG }, async (a, b) => {
    await shareLog(a, b);
    await stop(a);
    await write(b);
    await stop(b);
    await start(a);
    await akamu(a, `node remove ${await idOf(b)}`);
    await akamu(a, 'cluster rekey --yes');
    await write(a);
    await refuses(b, 'still a member');
    await b.startListening();
    await untilRemoved(b);
    await stop(b);
    copyCaFile('cluster-secret.pem', a, b);
    await akamu(b, 'node rejoin --yes');
    await start(b);
    await shareLog(a, b);
    await haveAllData(a, b);
  }),
);

test(
  'nodes that have each continued the issuance log must start a new one',
  inCluster(2, { more: LOG }, async (a, b) => {
    await shareLog(a, b);
    await removeEachOther([a], [b]);
    for (const node of [a, b]) {
      await refuses(node, 'the issuance log cannot continue');
      editConfig(node, LOG, '[mtc]\nenabled = false');
      await akamu(node, 'node rejoin --yes');
      for (const name of ['log-key.pem', 'log-votes']) rmSync(join(node.caDirectory, name));
    }
    await start(a, b);
    await haveAllData(a, b);
    await akamu(a, 'log create');
    copyCaFile('log-key.pem', a, b);
    await stop(a, b);
    for (const node of [a, b]) editConfig(node, '[mtc]\nenabled = false', LOG.replace('.1', '.2'));
    await start(a, b);
    await shareLog(a, b);
  }),
);

test.run();
