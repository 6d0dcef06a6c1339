// The EST listener on real ports: its TLS, a proxy in front of it, readiness and the stop.

import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { put } from '../cli/testing/node-directory.ts';
import { FileNode } from '../features/cluster/testing/file-node.ts';
import {
  connectionTo,
  createKey,
  Device,
  json,
  send,
  withEst,
} from '../features/enrollment/testing/device.ts';
import { placeholderIdentity } from '../features/own-tls/own-certificate.ts';
import { fixSuite, singleNode } from '../testing/fixes.ts';

const test = fixSuite();

function readyz(node: FileNode): Promise<number | string> {
  return send(node, '/readyz').then(
    ({ status }) => status,
    (error) => error.code,
  );
}

test('it has TLS even if the ACME listener does not, and takes the address from a PROXY header', async () => {
  const settings =
    '[tls]\nenabled = false\n[server]\nproxy_protocol = true\ntrusted_proxies = ["127.0.0.1"]';
  const node = await (await withEst(await singleNode(), settings)).start();
  const { host, port, ...tls } = connectionTo(node);
  const socket = connect(port, host);
  await once(socket, 'connect');
  socket.write(`PROXY TCP4 192.0.2.7 ${host} 50000 ${port}\r\n`);
  const proxied = { agent: undefined, createConnection: () => connectTls({ ...tls, socket }) };
  const { serial } = await new Device('r1.net.test').enroll(node, await createKey(node), proxied);
  assert.is((await json(node, 'cert', 'show', serial)).address, '192.0.2.7');
  await node.stop();
  assert.is(await readyz(node), 'ECONNREFUSED');
});

test('its certificate can come from files, even if the ACME listener has no TLS', async () => {
  allowWarnings('the server certificate does not match');
  const node = await withEst(await singleNode(), '[tls]\nenabled = false');
  const { cert, key } = placeholderIdentity(Date.now());
  put({ [join(node.directory, 'tls.pem')]: cert + key });
  node.edit((text) => text.replace('[tls]', '[tls]\ncert_file = "tls.pem"\nkey_file = "tls.pem"'));
  await node.start();
  const { host, port } = connectionTo(node);
  const socket = connectTls({ host, port, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  assert.is(socket.getPeerX509Certificate()!.toString(), cert);
  socket.destroy();
  node.edit((text) => text.replace(/^est_listen_addr.*/m, ''));
  assert.match((await node.run('config', 'check')).err, '[tls] is disabled');
});

test('a cut-off node refuses connections to it, although CRLs keep the ACME port open', async () => {
  allowWarnings('shared settings differ between nodes');
  const strict = 'durability = "strict"';
  const first = await withEst(
    await FileNode.create(strict),
    '[server]\nlisten_only_when_ready = true',
  );
  await first.start();
  const peers = [await first.addPeer(), await first.addPeer()];
  const { membership } = first.server.engine.running!.node.context.gossip!;
  await first.until('know its peers', () => membership.peers.length === 2);
  assert.is(await readyz(first), 200);
  for (const peer of peers) await peer.stop();
  await first.until('close its EST port', async () => (await readyz(first)) === 'ECONNREFUSED');
  assert.is(first.server.engine.decideService(false), 'all');
  await peers[0]!.start();
  await first.until('open its EST port', async () => (await readyz(first)) === 200);
});

test.run();
