import { X509Certificate } from 'node:crypto';
import {
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
} from 'node:fs';
import { join } from 'node:path';
import { Agent, request } from 'undici';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { FileNode } from '../cluster/testing/file-node.ts';

allowWarnings('no server is listening');

const REFUSAL = /has run before, but the database .* is empty/s;

test.after.each(() => FileNode.stopAll());

function filesOf(node: FileNode, pattern: string): readonly string[] {
  const files = globSync(join(node.data, pattern));
  assert.ok(files.length > 0, `the node must have ${pattern}`);
  return files;
}

function remove(node: FileNode, ...patterns: readonly string[]): void {
  for (const pattern of patterns) for (const file of filesOf(node, pattern)) rmSync(file);
}

async function stoppedNode(edit: (text: string, node: FileNode) => string = (text) => text) {
  const node = await FileNode.create();
  node.edit((text) => edit(text, node));
  await node.start();
  await node.stop();
  return node;
}

function single(text: string): string {
  return text.slice(0, text.indexOf('[gossip]'));
}

/** Starts twice, because a refused start must not lift the guard. */
async function assertRefused(node: FileNode): Promise<void> {
  for (let attempt = 0; attempt < 2; attempt++) {
    const { code, err } = await node.run('config', 'check');
    assert.not.equal(code, 0);
    assert.match(err.replaceAll(/\s+/g, ' '), REFUSAL);
    assert.match(await node.launch().then(() => 'it started', String), REFUSAL);
  }
}

async function assertStarts(node: FileNode): Promise<void> {
  const { code, err } = await node.run('config', 'check');
  assert.is(code, 0, err);
  await node.start();
}

for (const [kind, edit] of Object.entries({
  'a single node': single,
  'a cluster node without peers': (text: string) => text,
})) {
  test(`${kind} does not start without its database and journal`, async () => {
    const node = await stoppedNode(edit);
    remove(node, 'akamu.db*', 'ca/journal-*');
    await assertRefused(node);
    const secret = join(node.data, 'ca/cluster-secret.pem');
    renameSync(secret, `${secret}.old`);
    await assertStarts(node);
  });
}

test('a truncated database and a truncated journal count as lost', async () => {
  const node = await stoppedNode(single);
  for (const file of filesOf(node, '{akamu.db*,ca/journal-*}')) truncateSync(file);
  await assertRefused(node);
});

test('a journal counts only while its volume is there', async () => {
  const node = await stoppedNode((text, { data }) => {
    mkdirSync(join(data, 'journal'), { recursive: true });
    return `${single(text)}[server]\njournal_dir = "${data}/journal"\n`;
  });
  const volume = join(node.data, 'journal');
  remove(node, 'akamu.db*');
  renameSync(volume, `${volume}.away`);
  await assertRefused(node);
  mkdirSync(volume);
  await assertRefused(node);
  renameSync(`${volume}.away`, volume);
  await assertStarts(node);
});

test("another node's journal does not count", async () => {
  const [first, second] = [await stoppedNode(), await FileNode.create()];
  second.edit((text) => text.replaceAll(`${second.data}/ca`, `${first.data}/ca`));
  await assertRefused(second);
});

test('a journal that would only be held does not count, but can be applied', async () => {
  allowWarnings("stopped waiting for the cluster's data");
  const node = await stoppedNode();
  const [own] = filesOf(node, 'ca/journal-*');
  renameSync(own!, own!.replace(/log$/, '1.earlier'));
  remove(node, 'akamu.db*');
  await assertRefused(node);
  assert.match(await node.launch().then(() => 'it started', String), 'akamu journal held --apply');
  node.edit((text) => `${text}existing_cluster = true`);
  await node.launch();
  await node.until('wait', () => /^waiting/.test(node.server.engine.unreadyReason ?? ''));
  for (const command of ['journal held --apply --yes', 'node stop-waiting --yes']) {
    const { code, err } = await node.run(...command.split(' '));
    assert.is(code, 0, err);
  }
  await node.ready();
});

test('a node that has lost only its database or only its journal starts', async () => {
  const node = await stoppedNode();
  for (const lost of ['akamu.db*', 'ca/journal-*']) {
    remove(node, lost);
    await assertStarts(node);
    await node.stop();
  }
});

test('a node with a peer or existing_cluster starts, and waits for the data', async () => {
  const peer = await FileNode.create();
  for (const setting of [`peers = ["${peer.url}"]`, 'existing_cluster = true']) {
    const node = await stoppedNode();
    remove(node, 'akamu.db*', 'ca/journal-*');
    node.edit((text) => text + setting);
    await node.launch();
    await node.until('wait', () => /^waiting/.test(node.server.engine.unreadyReason ?? ''));
  }
});

test('having waited for a peer does not lift the guard, but giving up does', async () => {
  allowWarnings('may be incomplete', "stopped waiting for the cluster's data");
  const [peer, node] = [await FileNode.create(), await stoppedNode()];
  const { text } = node;
  const wait = async () => {
    node.edit(() => `${text}peers = ["${peer.url}"]`);
    await node.launch();
    await node.until('wait', () => /^waiting/.test(node.server.engine.unreadyReason ?? ''));
  };
  remove(node, 'akamu.db*', 'ca/journal-*');
  await wait();
  await node.stop();
  for (const alone of [text, single(text)]) {
    node.edit(() => alone);
    await assertRefused(node);
  }
  await wait();
  assert.is((await node.run('node', 'stop-waiting', '--yes')).code, 0);
  await node.ready();
  await node.stop();
  node.edit(() => text);
  await assertStarts(node);
});

test('nodes that have all lost their databases do not serve while one holds a revocation', async () => {
  allowWarnings(DATA_LOST);
  const [a, b] = [await (await FileNode.create()).start(), await FileNode.create()];
  const file = join(a.directory, 'leaf');
  for (const line of [
    `cert create a.test --out ${file}.crt --key-out ${file}.key`,
    `revoke ${file}.crt`,
  ])
    assert.is((await a.run(...line.split(' '))).code, 0, line);
  await a.stop();
  remove(a, 'akamu.db*');
  b.copyKeys(a);
  for (const [node, peer] of [
    [a, b],
    [b, a],
  ] as const) {
    node.edit((text) => `${text}peers = ["${peer.url}"]`);
    await node.launch();
  }
  for (const node of [a, b])
    await node.until('wait', () => /cluster's data/.test(node.server.engine.unreadyReason ?? ''));
  assert.is((await a.run('journal', 'held', '--apply', '--yes')).code, 0);
  await b.ready();
  const { serialNumber } = new X509Certificate(readFileSync(`${file}.crt`));
  const { listenAddr } = b.server.config;
  const dispatcher = new Agent({ connect: { rejectUnauthorized: false } });
  const { body } = await request(`https://${listenAddr}/ca/crl`, { dispatcher });
  assert.ok(
    Buffer.from(await body.bytes()).includes(serialNumber, 0, 'hex'),
    'the CRL must list it',
  );
  await dispatcher.close();
});

test('a first start that has failed after saving the secret does not block the next', async () => {
  allowWarnings('peer handshake failed authentication');
  const [running, node] = [await (await FileNode.create()).start(), await FileNode.create()];
  const { text } = node;
  node.edit(() => text.replace(new URL(node.url).host, new URL(running.url).host));
  assert.ok(await node.launch().catch((error: unknown) => error));
  await node.stop();
  assert.ok(existsSync(join(node.data, 'ca/cluster-secret.pem')));
  for (const file of globSync(join(node.data, 'ca/journal-*'))) rmSync(file);
  node.edit(() => text);
  await assertStarts(node);
});

test('the secret of another CA is no evidence', async () => {
  allowWarnings('belonged to a different CA');
  const [other, node] = [await stoppedNode(), await stoppedNode()];
  remove(node, 'akamu.db*', 'ca/journal-*');
  renameSync(join(other.data, 'ca/cluster-secret.pem'), join(node.data, 'ca/cluster-secret.pem'));
  await assertStarts(node);
});

test.run();
