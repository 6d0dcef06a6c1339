// Removed nodes that still serve, and those that must not be reported or probed.

import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import * as assert from 'uvu/assert';
import { NODE_ID_HEADER } from '../../../io/peer/channel/channel.ts';
import { GOSSIP_PATHS } from '../../../io/peer/paths.ts';
import { allowWarnings, NODE_REMOVED } from '../../../io/testing/warnings.ts';
import { runExpecting } from '../../cli/testing/command.ts';
import { distinct } from '../../testing/distinct-host.ts';
import { fixSuite, jumpClock, skipTime } from '../../testing/fixes.ts';
import { FileNode } from './testing/file-node.ts';

allowWarnings('ca: the certificate of', NODE_REMOVED, 'the server certificate is not valid yet');

const CODE = 'removed-node-serving';
const PAUSE_MS = 10_000;
const TTL_MS = 604_800_000;

const test = fixSuite();

function idOf(node: FileNode): string {
  return node.server.engine.running!.node.context.options.node;
}

async function remove(on: FileNode, id: string): Promise<void> {
  await runExpecting(0, ['node', 'remove', '--force', '--config', on.file, '--', id]);
}

async function pair() {
  const a = await (await FileNode.create()).start();
  const b = await a.addPeer();
  await a.until('list its peer', () => a.text.includes(b.url));
  return { a, b, ids: { a: idOf(a), b: idOf(b) } };
}

async function reported({ server: { health } }: FileNode): Promise<readonly unknown[]> {
  await health.refresh();
  return health.findings.filter(({ code }) => code === CODE).map(({ subject }) => subject);
}

/** Waits for a search that began after the call. */
async function expectReported(node: FileNode, ...urls: readonly string[]): Promise<void> {
  await node.until(`report [${urls}]`, async () => {
    skipTime(PAUSE_MS);
    return (await reported(node)).join() === urls.join();
  });
}

/** Removes a stopped node, and then serves its URL with `respond`. */
async function withRemovedUrl(
  respond: (id: string, ...call: Parameters<RequestListener>) => void,
  run: (node: FileNode, url: string, probes: () => number) => Promise<void>,
): Promise<void> {
  const { a, b, ids } = await pair();
  await b.stop();
  await remove(a, ids.b);
  let probes = 0;
  const server = createServer((message, reply) => {
    if (message.url === GOSSIP_PATHS.settings.path) probes++;
    respond(ids.b, message, reply);
  });
  await once(server.listen(Number(new URL(b.url).port), '127.0.0.1'), 'listening');
  try {
    await run(a, b.url, () => probes);
  } finally {
    server.close().closeAllConnections();
  }
}

test('nodes that have removed each other report that, until they have rejoined', async () => {
  allowWarnings(
    NODE_REMOVED,
    'the nodes listed as removed will',
    'peer handshake failed authentication',
  );
  const { a, b, ids } = await pair();
  await b.stop();
  await remove(a, ids.b);
  await a.stop();
  await b.start();
  await remove(b, ids.a);
  await b.stop();
  await Promise.all([a.start(), b.start()]);
  await expectReported(a, b.url);
  await expectReported(b, a.url);
  for (const command of ['status', 'cluster status']) {
    const { code, out } = await a.run(...command.split(' '));
    assert.is(code, 1);
    assert.match(out.replace(/\s+/g, ' '), `removed node at ${b.url} is still serving`);
    assert.not.match(out, 'healthy');
  }

  await b.stop();
  await expectReported(a);
  await a.stop();
  const plans = distinct([
    { former: ids.a, url: a.url },
    { former: ids.b, url: b.url },
  ]);
  for (const [index, node] of [a, b].entries()) {
    node.edit((text) => text.replace(/^peers = .*/m, `peers = ["${a.url}", "${b.url}"]`));
    const { code, out, err } = await node.run('node', 'rejoin', '--yes');
    assert.is(code, 0, err);
    const [own, other] = [plans[index]!, plans[1 - index]!];
    assert.is(out, `this node  ${own.former}\nremoved    ${other.former} at ${other.url}\n`);
  }
  await Promise.all([a.start(), b.start()]);
  distinct([ids.a, ids.b, idOf(a), idOf(b)]);
  for (const node of [a, b])
    await node.until('be healthy', async () => (await node.run('cluster', 'status')).code === 0);
});

test('node remove asks at a terminal, unless it has --yes', async () => {
  const { a, b, ids } = await pair();
  await b.stop();
  const args = ['node', 'remove', '--force', '--config', a.file, '--', ids.b];
  const decline = { prompt: async () => 'no' };
  const removed = async () => JSON.parse((await a.run('cluster', 'status', '--json')).out).removed;
  await runExpecting(1, args, decline);
  assert.equal(await removed(), []);
  await runExpecting(0, args.toSpliced(2, 0, '--yes'), decline);
  assert.equal(await removed(), [ids.b]);
});

test('a node that knows of its removal is not reported', async () => {
  allowWarnings(NODE_REMOVED);
  const { a, b, ids } = await pair();
  await remove(a, ids.b);
  await b.until('stop serving', () => b.server.engine.unreadyReason !== undefined);
  skipTime(PAUSE_MS);
  assert.equal(await reported(a), []);
});

test('another node at the URL is not reported', () =>
  withRemovedUrl(
    (_id, _message, reply) => reply.writeHead(404, { [NODE_ID_HEADER]: 'other' }).end(),
    async (node, _, probes) => {
      await node.until('probe twice', async () => {
        skipTime(PAUSE_MS);
        assert.equal(await reported(node), []);
        return probes() >= 2;
      });
    },
  ));

test('a node that has only just become reachable gets time to learn of its removal', () => {
  let status = 404;
  return withRemovedUrl(
    (id, { url }, reply) => {
      reply.writeHead(status, { [NODE_ID_HEADER]: id }).end();
      if (url === GOSSIP_PATHS.settings.path) status = 503;
    },
    async (node, _, probes) => {
      await node.until('probe twice', async () => {
        skipTime(PAUSE_MS);
        assert.equal(await reported(node), []);
        return probes() >= 2;
      });
    },
  );
});

test('a member that has taken over the URL is not probed', async () => {
  const { a, b, ids } = await pair();
  await b.loseVolume();
  await remove(a, ids.b);
  b.copyKeys(a);
  await b.start();
  await a.until('be healthy', async () => (await a.run('cluster', 'status')).code === 0);
  const refusals = () => b.server.metrics.render().match(/refusals_total{reason="identity"} \d+/);
  const before = refusals()?.[0];
  skipTime(PAUSE_MS);
  assert.equal(await reported(a), []);
  assert.is(refusals()?.[0], before);
});

test('probes are spaced out, and end with the tombstone TTL, even after a restart', () =>
  withRemovedUrl(
    (id, _message, reply) => reply.writeHead(404, { [NODE_ID_HEADER]: id }).end(),
    async (node, url, probes) => {
      await expectReported(node, url);
      const count = probes();
      for (let run = 0; run < 5; run++) await node.run('cluster', 'status');
      assert.is(probes(), count);

      skipTime(TTL_MS);
      await expectReported(node);
      await node.restart();
      assert.equal([await reported(node), probes()], [[], count]);
    },
  ));

test('an audit line from a clock that was behind hides no removal', () =>
  withRemovedUrl(
    (id, _message, reply) => reply.writeHead(404, { [NODE_ID_HEADER]: id }).end(),
    async (node, url) => {
      for (const ms of [-2 * TTL_MS, 2 * TTL_MS]) {
        await node.stop();
        jumpClock(ms);
        await node.start();
        await runExpecting(0, ['eab', 'create', '--config', node.file]);
      }
      await expectReported(node, url);
      skipTime(PAUSE_MS);
      assert.equal(await reported(node), [url], 'a later search must keep the removal');
    },
  ));

test('a URL that never responds delays no report, and gets one probe at a time', () =>
  withRemovedUrl(
    () => {},
    async (node, _, probes) => {
      await node.until('probe', async () => {
        skipTime(PAUSE_MS);
        return (await reported(node)).length === 0 && probes() > 0;
      });
      skipTime(PAUSE_MS);
      const startMs = performance.now();
      assert.equal(await reported(node), []);
      assert.ok(performance.now() - startMs < 2_000, 'a report must not wait for the probe');
      assert.is(probes(), 1);
    },
  ));

test.run();
