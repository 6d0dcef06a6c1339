// The order in which a server starts: what peers and operators find when it first speaks.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { GOSSIP_PATHS } from '../../io/peer/paths.ts';
import { textLog } from '../../io/testing/logs.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { until } from '../../tools/rig/until.ts';
import { configOf } from '../testing/installation.ts';
import { withMembers } from '../testing/members.ts';
import { Server } from './server.ts';

allowWarnings('created a new CA');

test('a peer that calls back at once reaches the gossip endpoints', async () => {
  allowWarnings('message has the wrong Content-Type');
  const port = await freeStablePort();
  const peer = createServer((_, reply) => reply.destroy());
  const callBack = once(peer, 'connection').then(() =>
    fetch(`http://127.0.0.1:${port}${GOSSIP_PATHS.identity.path}`, { method: 'POST' }),
  );
  await once(peer.listen(0, '127.0.0.1'), 'listening');
  const peers = [`http://127.0.0.1:${(peer.address() as AddressInfo).port}`];
  await withMembers(async (start) => {
    await start('a', { port, gossip: { peers }, waitUntilReady: false });
    assert.match(await (await callBack).text(), 'the body must be');
  }).finally(() => peer.close());
});

for (const closesPorts of [false, true]) {
  const how = closesPorts ? 'has reopened its ports' : 'has all its listeners open';
  test(`a node that logs that it is ready ${how}, and is ready`, () => checkStart(closesPorts));
}

async function checkStart(listenOnlyWhenReady: boolean): Promise<void> {
  const directory = tempDir();
  const shared = configOf(
    directory,
    `[gossip]\nlisten_addr = "127.0.0.1:${await freeStablePort()}"`,
  );
  const config = {
    ...shared,
    listenAddr: '127.0.0.1:0',
    caListenAddr: '127.0.0.1:0',
    server: { ...shared.server, listenOnlyWhenReady },
    estListenAddr: '127.0.0.1:0',
    admin: { ...shared.admin, listenAddr: '127.0.0.1:0' },
    database: { ...shared.database, url: `sqlite://${join(directory, 'a.db')}` },
  };
  let found: readonly unknown[] | undefined;
  const write = (line: string): void => {
    if (!line.includes('node is ready to serve requests')) return;
    const listening = Object.values(server.listeners.servers).map((each) => each.listening);
    found = [listening, server.node.engine.unreadyReason];
  };
  const loaded = { ok: true, config, ignored: [], file: undefined, text: '' } as const;
  const server = await Server.open({
    loaded,
    readConfig: () => loaded,
    log: textLog(write),
  });
  try {
    await server.start();
    await until(
      () => found !== undefined,
      () => 'the node must log that it is ready',
    );
    assert.equal(found, [[true, true, true, true, true], undefined]);
  } finally {
    await server.close();
  }
}

test('with listen_only_when_ready, a node that waits for its data opens only its admin port', async () => {
  const port = await freeStablePort();
  const gossip = { peers: [`http://127.0.0.1:${port}`], existingCluster: true };
  const settings = '[server]\nlisten_only_when_ready = true';
  await withMembers(async (start) => {
    await (await start('a', { port, gossip: {} })).close();
    const b = await start('b', { gossip, settings, waitUntilReady: false });
    const [address] = /127[\d.:]+/.exec(await b.logged(/refusing connections/))!;
    const directory = `http://${address}/acme/directory`;
    assert.is(await fetch(directory).catch(({ cause }) => cause.code), 'ECONNREFUSED');
    assert.is((await fetch(`${b.url}/readyz`)).status, 503);
    await start('a', { port, gossip: {} });
    await b.logged(/first-contact merge complete/);
    assert.is((await fetch(directory)).status, 200);
  });
});

test.run();
