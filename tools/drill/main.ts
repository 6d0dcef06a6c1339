// `npm run drill`: follows docs/keys.md on three nodes under client load, through a renewal, a
// new intermediate key and a new root. The CA comes from OpenSSL, or with `--from` from an earlier
// release, which also fills the databases before its nodes are upgraded.
// Invariant: no client flow may fail, and every certificate must verify for the clients of its time.

import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { TestCluster } from '../rig/cluster.ts';
import { readCommandLine } from '../rig/command-line.ts';
import { OpensslPki } from '../rig/openssl-pki.ts';
import { openTestbed } from '../rig/testbed.ts';
import { unpackRelease, upgradeNode } from '../rig/upgrade.ts';
import { conclude } from '../rig/verdict.ts';
import { Clients, type Trust } from './clients.ts';
import { Drill } from './drill.ts';

/** Shorter than the default of two minutes, but ample for gossip and the nodes' polling. */
const DELAY = '--delay 10';
const CONSTRAINTS = [
  'nameConstraints=critical,permitted;DNS:drill.test,permitted;DNS:localhost',
  'certificatePolicies=1.3.6.1.4.1.32473.1',
  'policyConstraints=requireExplicitPolicy:0',
];

const { from } = readCommandLine('Usage: npm run drill -- [--from RELEASE.tgz]', (args) => {
  return parseArgs({ args: [...args], options: { from: { type: 'string' } } }).values;
});
const testbed = await openTestbed();
const pki = new OpensslPki(join(testbed.directory, 'pki'));
const release = from === undefined ? undefined : unpackRelease(from, testbed.directory);
const cluster = await TestCluster.start({
  directory: testbed.directory,
  databases: ['sqlite', 'sqlite', 'sqlite'],
  validation: testbed.validation,
  each: release === undefined ? { caFrom: companyCa() } : { program: release },
});
const { caDirectory, rootFile } = cluster.nodes[0]!;
if (release !== undefined) cpSync(join(caDirectory, 'root-key.pem'), pki.path('root.key'));
const oldRoot: Trust = {
  name: 'old root',
  rootPem: readFileSync(rootFile, 'utf8'),
  chain: 'chain',
};
const clients = new Clients(
  `${cluster.baseUrl}/acme/directory`,
  testbed.responder.keyAuthorizations,
);
clients.trusts = [oldRoot];
const drill = new Drill(cluster, clients, pki);

let failed = 0;
try {
  await drill.step(`start from ${from ?? 'a CA made by OpenSSL'}`, async () => {});
  if (release !== undefined) await upgrade(release);
  await rollOver();
} catch (error) {
  failed++;
  process.stdout.write(`${cluster.logTails()}\nFAILED ${(error as Error).message}\n`);
}
await clients.stop();
await cluster.close();
testbed.close();
process.stdout.write(
  `${clients.issued.length} flows completed, ${clients.failures.length} failed\n`,
);
conclude({ passed: drill.passed, failed: failed || clients.failures.length, skipped: 0 });

/** Returns the folder with the files that a company hands to the operator. */
function companyCa(): string {
  const folder = pki.path('ca');
  mkdirSync(folder);
  writeFileSync(join(folder, 'root.pem'), pki.certify('root', { days: 2900, serial: '-0x51' }));
  const issuing = pki.certify('issuing', { by: 'root', days: 300, extensions: CONSTRAINTS });
  writeFileSync(join(folder, 'cert.pem'), issuing);
  cpSync(pki.path('issuing.key'), join(folder, 'key.pem'));
  return folder;
}

async function upgrade(program: string): Promise<void> {
  await drill.step('renew with the earlier release', () => {
    return drill.changeChain(() => drill.run(0, 'ca renew', program));
  });
  await drill.step('refuse a new root while older nodes remain', async () => {
    await upgradeOldNode(0);
    const outcome = await drill.run(0, 'ca new-root --new-root-key new-root.key').catch(String);
    if (!outcome.includes('every node must support')) throw new Error(`not refused: ${outcome}`);
  });
  await drill.step('renew while older nodes remain', () => {
    return drill.changeChain(() => drill.run(0, 'ca renew'));
  });
  await drill.step('upgrade the other nodes', async () => {
    for (const node of [1, 2]) await upgradeOldNode(node);
  });
}

/**
 * An earlier release can stop before it has pushed its last order, and the client then gets a 503.
 * `npm run cluster -- --from` tests upgrades under load, with clients that retry.
 */
function upgradeOldNode(node: number): Promise<void> {
  return clients.pauseFor(() => upgradeNode(cluster, node));
}

async function rollOver(): Promise<void> {
  await drill.step('renew the intermediate', () => {
    return drill.changeChain(() => drill.run(1, 'ca renew --root-key root.key'));
  });
  await drill.step('replace its key', () => drill.changeChain(replaceKey));
  const secondKey = clients.issued.at(-1)!;
  await drill.step('add a new root', async () => {
    const line = `ca new-root --root-key root.key --new-root-key new-root.key ${DELAY}`;
    const rootPem = await drill.changeChain(() => drill.run(0, line));
    const newRoot: Trust = { name: 'new root', rootPem, chain: 'chain' };
    clients.trusts = [oldRoot, newRoot, { ...newRoot, chain: 'alternate' }];
  });
  const newRoot = clients.trusts[1]!;
  await drill.step('switch to the new root', async () => {
    clients.trusts = [newRoot];
    await drill.changeChain(() => drill.run(2, 'ca switch-root'));
    clients.trusts = [newRoot, { ...oldRoot, chain: 'alternate' }];
  });
  await drill.step('restart a node with its original files', () => upgradeNode(cluster, 1));
  await drill.step('revoke a certificate of each key', async () => {
    for (const { chain } of [clients.issued[0]!, secondKey])
      await drill.revoke(chain, oldRoot.rootPem);
    await drill.revoke(clients.issued.at(-1)!.chain, newRoot.rootPem);
  });
}

/** A company signs a request from one node, and its certificate is imported on another. */
async function replaceKey(): Promise<string> {
  if (release !== undefined) return drill.run(2, `ca renew --new-key --root-key root.key ${DELAY}`);
  writeFileSync(pki.path('next.csr'), await drill.run(0, 'ca csr --new-key'));
  pki.certify('next', { csr: 'next.csr', by: 'root', extensions: CONSTRAINTS });
  return drill.run(2, `ca import next.pem ${DELAY}`);
}
