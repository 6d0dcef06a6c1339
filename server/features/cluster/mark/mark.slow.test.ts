// How a config file gets `existing_cluster`, and what a node with that setting does without its data.

import { chmodSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings, NODE_REMOVED } from '../../../../io/testing/warnings.ts';
import { createDatabase, DATABASE_KINDS, missingFor } from '../../../../tools/rig/databases.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { configAt } from '../../../cli/testing/node-directory.ts';
import { labSection } from '../../../testing/installation.ts';
import { FileNode } from '../testing/file-node.ts';

allowWarnings('no server is listening', 'shared settings differ between nodes');

const MARK = 'existing_cluster = true';
const NO_CA = /cert\.pem is missing/;

test.after.each(FileNode.stopAll);

async function firstNode(): Promise<FileNode> {
  return (await FileNode.create()).start();
}

function lists(node: FileNode, ...urls: readonly string[]): Promise<void> {
  return node.until(`list ${urls}`, () => configAt(node.file).gossip!.peers.join() === urls.join());
}

async function remove(at: FileNode, node: FileNode): Promise<void> {
  const { node: id } = JSON.parse((await node.run('node', 'identity', '--json')).out);
  await node.stop();
  const { code, err } = await runCommand(['node', 'remove', '--force', '-c', at.file, '--', id]);
  assert.is(code, 0, err);
}

async function advice({ server: { health } }: FileNode): Promise<readonly string[] | undefined> {
  await health.refresh();
  return health.findings.find(({ code }) => code === 'cluster-unmarked')?.details;
}

async function refusesToStart(node: FileNode, reason: RegExp): Promise<void> {
  const { code, out } = await node.run('config', 'check', '--json');
  assert.is(code, 1, out);
  assert.match(out, reason);
  assert.match(await node.launch().then(() => 'started', String), reason);
}

function reload({ server }: FileNode): readonly (readonly string[])[] {
  const reloaded = server.reload();
  assert.ok(reloaded.ok);
  return [Object.keys(reloaded.changed), reloaded.needRestart];
}

for (const kind of DATABASE_KINDS) {
  skipIf(test, missingFor(kind))(
    `${kind}: a member creates a CA only once it has data`,
    async () => {
      const database = await createDatabase(kind, tempDir());
      try {
        const first = await firstNode();
        await first.stop();
        const node = await FileNode.create(`${MARK}\npeers = ["${first.url}"]`, database.url);
        await refusesToStart(node, NO_CA);
        await refusesToStart(node, NO_CA);
        assert.not.ok(existsSync(join(node.data, 'ca')));
        // A start that waits in vain writes to the database, but brings no data.
        node.copyKeys(first);
        await node.launch();
        await node.stop();
        const { text } = node;
        node.edit(() => text + labSection(node.data));
        await refusesToStart(node, NO_CA);
        node.edit(() => text);
        await first.start();
        await (await node.start()).stop();
        node.edit(() => text + labSection(node.data));
        assert.is((await node.run('ca', 'create', '--ca', 'lab')).code, 0);
        assert.ok((await node.start()).server.authorities.has('lab'));
      } finally {
        await FileNode.stopAll();
        await database.dispose();
      }
    },
  );
}

test('the first node is marked once another has joined, and survives the loss of its volume', async () => {
  const first = await firstNode();
  assert.is(await advice(first), undefined);
  assert.match((await first.run('cluster', 'mark')).err, 'no other node has joined');
  assert.not.match(first.text, MARK);
  const second = await first.addPeer();
  await lists(first, second.url);
  assert.is(await advice(first), undefined);
  assert.equal(reload(first), [[], []]);
  const texts = [first.text, second.text];
  await first.loseVolume();
  await refusesToStart(first, NO_CA);
  first.copyKeys(second);
  await first.start();
  assert.is(first.server.defaultCa.rootPem, second.server.defaultCa.rootPem);
  assert.equal([first.text, second.text], texts);
});

test("marking neither applies nor hides the operator's edits", async () => {
  allowWarnings(NODE_REMOVED, 'setting changed');
  const first = await firstNode();
  first.edit((text) => `${text}fan_out = 2\n`);
  reload(first);
  first.edit((text) => `${text}node_name = "renamed"\n`);
  const second = await first.addPeer();
  await lists(first, second.url);
  const pending = { errors: [], needReload: ['gossip.node_name'], needRestart: ['gossip.fan_out'] };
  assert.equal(first.server.live.unapplied(), pending);
  const planned = `http://127.0.0.1:${await freeStablePort()}`;
  first.edit((text) => text.replace('peers = [', `peers = ["${planned}", `));
  const third = await first.addPeer();
  await lists(first, planned, second.url, third.url);
  assert.equal(first.server.live.current.gossip!.peers, [second.url, third.url]);
  first.edit((text) => text.replace(/# Akamu updates.*/, ''));
  const { text } = first;
  await remove(first, third);
  assert.is(first.text, text);
});

test('the list follows a peer that is moved, replaced and removed, and the mark stays', async () => {
  allowWarnings(
    "stopped waiting for the cluster's data",
    'message cannot be decrypted',
    NODE_REMOVED,
  );
  const first = await firstNode();
  const second = await first.addPeer();
  const isHealthy = async () => (await first.run('cluster', 'status')).code === 0;
  await FileNode.stopAll();
  const moved = `127.0.0.1:${await freeStablePort()}`;
  second.edit((text) => text.replace(new URL(second.url).host, moved));
  await Promise.all([first.start(), second.start()]);
  await lists(first, second.url);
  await first.until('be healthy', isHealthy);
  await second.loseVolume();
  second.copyKeys(first);
  await second.start();
  await first.until('replace its peer', () => first.lines.join().includes('node replaced'));
  await lists(first, second.url);
  await remove(first, second);
  await lists(first);
  assert.is(await advice(first), undefined);
  assert.is((await first.run('cluster', 'mark')).code, 0);
  await first.stop();
  await (await first.start()).until('be healthy', isHealthy);
  await first.loseVolume();
  await refusesToStart(first, NO_CA);
  first.copyKeys(second);
  await first.launch();
  await first.until('wait', () => /waiting/.test(first.server.engine.unreadyReason!));
  assert.is((await first.run('node', 'stop-waiting', '--yes')).code, 0);
  await first.ready();
});

test('after a refused start, a backup from before the join restores the node', async () => {
  allowWarnings('stays as it is', 'this host has no journal of this', 'cannot write its journal');
  const first = await firstNode();
  const [backup, passphrase] = [join(first.directory, 'backup'), join(first.directory, 'phrase')];
  writeFileSync(passphrase, 'a long enough passphrase', { mode: 0o600 });
  assert.is((await first.run('backup', backup, '--ca-files', passphrase)).code, 0);
  const second = await first.addPeer();
  await first.loseVolume();
  await refusesToStart(first, NO_CA);
  const { text } = first;
  const { code, err } = await first.run('restore', backup, '--ca-files', passphrase);
  assert.is(code, 0, err);
  await first.start();
  assert.is(first.server.defaultCa.rootPem, second.server.defaultCa.rootPem);
  assert.is(first.text, text);
});

test('the command fails before a node has joined, even if the file has existing_cluster', async () => {
  const first = await firstNode();
  const { text } = first;
  first.edit(() => `${text}${MARK}\n`);
  assert.is((await first.run('cluster', 'mark')).code, 1);
  first.edit(() => `${text}${MARK}\npeers = []\n`);
  assert.is((await first.run('cluster', 'mark')).code, 0);
});

test('an unmarked file is advice, which ends with the command or the lines that it shows', async () => {
  const first = await firstNode();
  const { text } = first;
  chmodSync(first.file, 0o400);
  const second = await first.addPeer();
  const lines = [MARK, `peers = ["${second.url}"]`];
  assert.equal([await advice(first), await advice(second)], [lines, undefined]);
  assert.match((await first.run('status')).out, 'advice: If node');
  const refused = await first.run('cluster', 'mark');
  assert.is(refused.code, 1);
  assert.match(refused.err, lines[1]!);
  // As after an upgrade: the file is writable, but the peer joined before this start.
  chmodSync(first.file, 0o600);
  await first.stop();
  assert.equal(await advice(await first.start()), lines);
  assert.is((await first.run('cluster', 'mark')).code, 0);
  assert.is(await advice(first), undefined);
  first.edit(() => text + lines[1]);
  assert.equal(await advice(first), [MARK]);
  first.edit(() => `${text}${MARK}\n`);
  assert.equal(await advice(first), [lines[1]]);
  assert.match((await first.run('status', '--json')).out, 'it may not find its peers');
  assert.match((await first.run('cluster', 'mark')).err, lines[1]!);
  assert.is(await advice(first), undefined);
  assert.match((await first.run('cluster', 'mark')).err, 'already has existing_cluster and peers');
  first.edit(() => text + lines.join('\n'));
  assert.is(await advice(first), undefined);
  assert.equal(reload(first), [['gossip.peers', 'gossip.existing_cluster'], []]);
});

test('a reload applies existing_cluster to a node that is still waiting', async () => {
  const peers = `peers = ["http://127.0.0.1:${await freeStablePort()}"]`;
  const node = await FileNode.create(peers);
  await node.launch();
  assert.match((await node.run('cluster', 'mark')).err, 'not ready');
  node.edit((text) => text.replace(peers, MARK));
  reload(node);
  assert.is((await node.run('ready')).code, 1);
  node.edit((text) => text.replace(MARK, ''));
  reload(node);
  await node.ready();
});

test.run();
