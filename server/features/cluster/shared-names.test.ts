// A name in `peers` that leads to the node itself.

import * as assert from 'uvu/assert';
import { fixSuite } from '../../testing/fixes.ts';
import { FileNode } from './testing/file-node.ts';
import { byName, withAddresses } from './testing/resolver.ts';

/** No interface has an address of the reserved range 240.0.0.0/4. */
const SHARED = ['127.0.0.1', '240.0.0.2'];

const test = fixSuite();

/** A node that lists itself by name. `gossip` continues that section. */
async function listingItself(gossip = ''): Promise<FileNode> {
  const node = await FileNode.create(gossip);
  node.edit((text) => `${text}peers = ["${byName(node.url)}"]\n`);
  return node;
}

async function isReported(node: FileNode): Promise<boolean> {
  await node.server.health.refresh();
  return node.server.health.findings.some(({ code }) => code === 'peer-name-shared');
}

test('with several addresses it is an error, but the node keeps serving', async () => {
  const node = await (await listingItself()).start();
  await withAddresses(SHARED, async () => {
    const status = await node.run('status');
    assert.is(status.code, 1);
    assert.match(status.out, /degraded, 1 of 1.*\[peer-name-shared\].*own address/s);
    assert.is((await node.run('cluster', 'status')).code, 1);
    assert.is((await node.run('ready')).code, 0);
    await node.restart();
    assert.ok(await isReported(node), 'a restart must not end the finding');
  });
});

test("one address of each family, or only this host's, is fine, and a failed lookup changes nothing", async () => {
  const node = await (await listingItself()).start();
  for (const [addresses, expected] of [
    [[], false],
    [['192.0.2.1'], false],
    [['192.0.2.1', '192.0.2.1', '2001:db8::1'], false],
    [['2001:db8::1', '2001:db8::2'], true],
    [[], true],
    [['127.0.0.1', '127.0.1.1'], false],
    [['192.0.2.1'], false],
  ] as const) {
    await withAddresses(addresses, async () => {
      assert.is(await isReported(node), expected, addresses.join());
    });
  }
});

test('a node that waits for its data gives the same advice, and not stop-waiting', async () => {
  const first = await (await FileNode.create()).start();
  const node = await listingItself('existing_cluster = true');
  node.copyKeys(first);
  await node.launch();
  await withAddresses(SHARED, async () => {
    await node.until('report the name', () => isReported(node));
    for (const command of ['status', 'cluster status', 'ready']) {
      const { out, err } = await node.run(...command.split(' '));
      assert.match(out + err, "list each node's own address");
      assert.not.match(out + err, 'stop-waiting');
    }
  });
});

test("the node's own URL is fine, unless one of its addresses is another host's", async () => {
  const node = await FileNode.create();
  const [address, url] = [node.url, byName(node.url)];
  // A list of only the advertised URL is a config error.
  node.edit((text) => `${text}advertise_url = "${url}"\npeers = ["${address}", "${url}"]\n`);
  await node.start();
  await withAddresses(['127.0.0.1', '127.0.1.1'], async () => assert.not(await isReported(node)));
  await withAddresses(SHARED, async () => assert.ok(await isReported(node)));
});

test('a first node, and one that has discovered a peer, report nothing', async () => {
  const first = await (await FileNode.create()).start();
  await withAddresses(SHARED, async () => {
    assert.not(await isReported(first));
    await first.addPeer();
    first.edit((text) => text.replace(/^peers = .*/m, `peers = ["${byName(first.url)}"]`));
    await first.restart();
    assert.not(await isReported(first));
  });
});

test.run();
