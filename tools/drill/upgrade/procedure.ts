// `npm run drill -- --from`: an earlier release creates a CA on three nodes. Under client load, they
// are upgraded and follow docs/topics/rollover.md through a renewal, a new intermediate key and a new root.
// Invariant: no client flow may fail, and every certificate must verify for the clients of its time.

import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestCluster } from '../../rig/cluster.ts';
import { areTransient, unexpectedExits } from '../../rig/failures.ts';
import { OpensslPki } from '../../rig/openssl-pki.ts';
import { installRelease, type ReleaseSource } from '../../rig/release-build.ts';
import type { Testbed } from '../../rig/testbed.ts';
import { upgradeNode } from '../../rig/upgrade.ts';
import type { Counts } from '../../rig/verdict.ts';
import { Clients, type Trust } from './clients.ts';
import { Drill } from './drill.ts';

/** Shorter than the default of two minutes, but ample for gossip and the nodes' polling. */
const DELAY = '--delay 10';
const MAX_SHOWN = 20;

export async function drillUpgrade(testbed: Testbed, source: ReleaseSource): Promise<Counts> {
  const pki = new OpensslPki(join(testbed.directory, 'pki'));
  const release = await installRelease(source, testbed.directory);
  const cluster = await TestCluster.start({
    directory: testbed.directory,
    databases: ['sqlite', 'sqlite', 'sqlite'],
    validation: testbed.validation,
    each: { program: release },
  }).catch((error: Error) => error);
  if (cluster instanceof Error) {
    console.log(`FAILED ${cluster.message}`);
    return countsOf(0, [cluster]);
  }
  const { caDirectory, rootFile } = cluster.nodes[0]!;
  cpSync(join(caDirectory, 'root-key.pem'), pki.path('root.key'));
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

  const errors: Error[] = [];
  try {
    await drill.step('start on the earlier release', async () => {});
    await upgrade(drill, release);
    await rollOver(drill, oldRoot);
  } catch (error) {
    errors.push(error as Error);
  }
  await clients.stop();
  errors.push(...unexpectedExits(cluster.nodes), ...clients.failures);
  if (errors.length > 0) console.log(cluster.logTails());
  for (const { message } of errors.slice(0, MAX_SHOWN)) console.log(`FAILED ${message}`);
  await cluster.close();
  console.log(
    `${clients.issued.length} flows completed, ${clients.allowedRetries} allowed retries`,
  );
  return countsOf(drill.passed, errors);
}

/** The drill stops at the first step that fails, so all errors count as one failure. */
function countsOf(passed: number, errors: readonly Error[]): Counts {
  const failed = errors.length > 0 ? 1 : 0;
  return { passed, failed, skipped: 0, transient: areTransient(errors) ? 1 : 0 };
}

async function upgrade(drill: Drill, program: string): Promise<void> {
  await drill.step('renew with the earlier release', () => {
    return drill.changeChain(() => drill.run(0, 'ca renew', program));
  });
  await drill.step('upgrade the first node', () => upgradeOldNode(drill, 0));
  const knowsNewRoots = (await drill.run(1, '--help', program)).includes('new-root');
  if (!knowsNewRoots) {
    await drill.step('refuse a new root while older nodes remain', async () => {
      const outcome = await drill.run(0, 'ca new-root --new-root-key new-root.key').catch(String);
      if (!outcome.includes('every node must support')) throw new Error(`not refused: ${outcome}`);
    });
  }
  await drill.step('renew while older nodes remain', () => {
    return drill.changeChain(() => drill.run(0, 'ca renew'));
  });
  await drill.step('upgrade the other nodes', async () => {
    for (const node of [1, 2]) await upgradeOldNode(drill, node);
  });
}

/**
 * An earlier release can stop before it has pushed its last order, and the client then gets a 503.
 * `npm run cluster -- --from` tests upgrades under load, with clients that retry.
 */
function upgradeOldNode({ clients, cluster }: Drill, node: number): Promise<void> {
  return clients.pauseFor(() => upgradeNode(cluster, node));
}

async function rollOver(drill: Drill, oldRoot: Trust): Promise<void> {
  const { clients, cluster } = drill;
  await drill.step('renew the intermediate', () => {
    return drill.changeChain(() => drill.run(1, 'ca renew --root-key root.key'));
  });
  await drill.step('replace its key', () => {
    return drill.changeChain(() => drill.run(2, `ca renew --new-key --root-key root.key ${DELAY}`));
  });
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
  await drill.step('restart a node with its original files', () => {
    return clients.continueDuring(() => upgradeNode(cluster, 1));
  });
  await drill.step('revoke a certificate of each key', async () => {
    for (const { chain } of [clients.issued[0]!, secondKey])
      await drill.revoke(chain, oldRoot.rootPem);
    await drill.revoke(clients.issued.at(-1)!.chain, newRoot.rootPem);
  });
}
