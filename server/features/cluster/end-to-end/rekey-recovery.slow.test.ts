// A rekey never shuts out a healthy member, and a cluster can still be restored from its backups.

import { cpSync, existsSync, mkdirSync, renameSync, rmdirSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REFUSALS } from '../../../../core/channel/refusal.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { CsrPool } from '../../../../tools/load/csr-pool.ts';
import { openClients, runFlows } from '../../../../tools/load/load.ts';
import {
  restart,
  type TappedNode,
  untilConfirmed,
  untilSynced,
  withNodes,
} from '../testing/tapped-nodes.ts';

allowWarnings('a node that was stolen before');

/** Takes a rekey to one step, and holds `node` there. Returns the new fingerprint. */
type Step = (node: TappedNode, peer: TappedNode) => Promise<string>;

/** Replaces the secret file with a directory, which stops even root from saving it. */
function blockSaving({ secretFile }: TappedNode): void {
  renameSync(secretFile, `${secretFile}.kept`);
  mkdirSync(secretFile);
}

function allowSaving({ secretFile }: TappedNode): void {
  if (!existsSync(`${secretFile}.kept`)) return;
  rmdirSync(secretFile);
  renameSync(`${secretFile}.kept`, secretFile);
}

async function hasConfirmed({ id }: TappedNode, observer: TappedNode): Promise<boolean> {
  const { members } = await observer.secret();
  return members.some(({ node, share }) => node === id && share === 'confirmed');
}

const useUnsaved: Step = async (node, peer) => {
  blockSaving(node);
  const fingerprint = await peer.startRekey();
  await node.until('use the secret', async () => (await node.secret()).fingerprint === fingerprint);
  await untilSynced(node, peer);
  assert.not(await hasConfirmed(node, node));
  return fingerprint;
};

const STEPS: Readonly<Record<string, Step>> = {
  'before it has its share': (node, peer) => {
    node.cut = 'syncs';
    return peer.startRekey();
  },
  'while it uses a secret that it cannot save': useUnsaved,
  'before its confirmation has replicated': async (node, peer) => {
    const fingerprint = await useUnsaved(node, peer);
    node.cut = 'all';
    allowSaving(node);
    await node.until('confirm', () => hasConfirmed(node, node));
    assert.not(await hasConfirmed(node, peer));
    return fingerprint;
  },
  'after it has confirmed': async (node, peer) => {
    await peer.rekey();
    return node.savedFingerprint;
  },
  'before the shares of its own rekey have replicated': (node) => {
    node.cut = 'syncs';
    return node.startRekey();
  },
};

for (const [when, reach] of Object.entries(STEPS)) {
  test(`a member returns unaided from a crash or a partition ${when}`, () =>
    withNodes(3, async (_, a, b, node) => {
      for (const crashed of [[node], [], [a, b]]) {
        const fingerprint = await reach(node, a);
        node.cut = 'all';
        if (crashed.includes(node)) await node.server.kill();
        await b.until('follow its peer', () => b.savedFingerprint === a.savedFingerprint);
        await untilSynced(a, b);
        if (crashed.includes(node)) allowSaving(node);
        await restart(...crashed);
        node.cut = undefined;
        await untilSynced(a, b, node);
        allowSaving(node);
        await untilConfirmed(fingerprint, a, b, node);
      }
      await untilSynced(a, b, node);
    }));
}

test('concurrent rekeys converge, also if all nodes crash before they learn of both', () =>
  withNodes(3, async (_, a, b, c) => {
    for (const crashed of [[], [a, b, c]]) {
      a.cut = b.cut = 'syncs';
      const fingerprints = [await a.startRekey(), await b.startRekey()];
      assert.is((await a.secret()).generation, (await b.secret()).generation);
      await restart(...crashed);
      a.cut = b.cut = undefined;
      await untilConfirmed(fingerprints.sort()[1]!, a, b, c);
      await untilSynced(a, b, c);
    }
  }));

test('an old database is accepted with the current secret file, and only with that', () =>
  withNodes(2, async (_, a, b) => {
    allowWarnings('this host has no journal of this');
    const backup = await b.backUp();
    await a.rekey();
    await b.restoreDatabase(backup);
    await b.restart();
    await untilSynced(a, b);

    await b.restoreAll(backup);
    const wasRefused = a.watch(b, 'sync', REFUSALS.secret.status);
    await b.restart();
    await a.until('refuse the old secret', wasRefused);
    await b.server.stop();
    cpSync(a.secretFile, b.secretFile);
    await b.restart();
    await untilSynced(a, b);
  }));

test('all nodes recover from backups from before a rekey, with either secret file', () =>
  withNodes(2, async (_, a, b) => {
    allowWarnings('this host has no journal of this');
    const backups = [await a.backUp(), await b.backUp()] as const;
    await a.rekey();
    for (const restore of ['restoreDatabase', 'restoreAll'] as const) {
      await Promise.all([a[restore](backups[0]), b[restore](backups[1])]);
      await restart(a, b);
      await untilSynced(a, b);
      await a.rekey();
      await untilSynced(a, b);
    }
  }));

test('clients that send each request to any node do not fail during rekeys', () =>
  withNodes(3, async ({ testbed }, ...nodes) => {
    const clients = await openClients(
      { name: 'rekey', workers: 3, accounts: 3 },
      nodes[0]!.server.directoryUrl,
      testbed.responder.keyAuthorizations,
      nodes.map(({ server }) => server.origin),
    );
    let [issued, isOver] = [0, false];
    const flows = runFlows(clients, new CsrPool('rekey'), { isOver: () => isOver }, () => issued++);
    try {
      for (const node of nodes) {
        await node.rekey();
        await untilConfirmed(node.savedFingerprint, ...nodes);
        const goal = issued + 2 * clients.length;
        await node.until('issue certificates', () => issued >= goal);
      }
    } finally {
      isOver = true;
      await flows;
      for (const client of clients) client.close();
    }
    assert.equal((await flows).failures, []);
  }));

test.run();
