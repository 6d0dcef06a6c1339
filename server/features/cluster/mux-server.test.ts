// The multiplexed peer connection, with a real client and server over loopback.

import { once } from 'node:events';
import { get, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { closeIdle, drain } from '../../../io/http/listen.ts';
import { NoAnswer, PeerClient } from '../../../io/peer/https-client.ts';
import { Intake } from '../../../io/peer/intake.ts';
import { MuxClient } from '../../../io/peer/mux-client.ts';
import { encodeFrame, FrameReader, MUX_PATH, MUX_PROTOCOL } from '../../../io/peer/mux-frames.ts';
import { GOSSIP_PATHS } from '../../../io/peer/paths.ts';
import { withHeldTimeouts } from '../../../io/testing/timeouts.ts';
import { until } from '../../../tools/rig/until.ts';
import { createServer } from '../../http/server.ts';
import type { MuxEndpoint } from './endpoints.ts';
import { acceptMux, MuxMessage } from './mux-server.ts';

const { maxBytes } = GOSSIP_PATHS.fast;
const INTAKE_BYTES = 1000;
const TIMEOUT_MS = 50_000;

/** Answers a plain request with `plain`, and echoes a frame. `hold` is answered on demand. */
class Peer {
  readonly server: Server;
  readonly held: (() => void)[] = [];
  readonly upgraded: Socket[] = [];
  readonly paths: string[] = [];
  readonly plain = new PeerClient();
  readonly client = new MuxClient(new PeerClient());

  constructor(hasMux: boolean) {
    this.server = createServer(
      (message, reply) => {
        this.paths.push(message.url!);
        reply.shouldKeepAlive = false;
        message.resume().once('end', () => reply.end('plain'));
      },
      undefined,
      undefined,
      MuxMessage,
    );
    const intake = new Intake({ bytes: INTAKE_BYTES, bytesOfOne: INTAKE_BYTES, requestsOfOne: 9 });
    const answer: MuxEndpoint['answer'] = async (body) => {
      if (String(body) === 'hold') await new Promise<void>((resolve) => this.held.push(resolve));
      return { status: 200, body };
    };
    if (!hasMux) return;
    acceptMux(this.server, {
      openMux: ({ socket }) => {
        this.upgraded.push(socket);
        return { headers: [['Peer-Name', 'b']], buffer: intake.admit()!, answer };
      },
    });
  }

  get request() {
    const url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
    return { url, path: '/fast', headers: {}, timeoutMs: TIMEOUT_MS, maxBytes };
  }

  /** Calls until the connection is in use, and returns a function that makes further calls. */
  async connect() {
    const { request } = this;
    const post = (text: string) => this.client.post({ ...request, body: Buffer.from(text) });
    await until(
      async () => String((await post('echo')).body) === 'echo',
      () => 'no upgrade',
    );
    return post;
  }

  async rawSocket(): Promise<Socket> {
    const { socket } = await this.plain.upgrade({ ...this.request, path: MUX_PATH }, MUX_PROTOCOL);
    return socket.on('error', () => {}).resume();
  }

  untilHeld(calls = 1): Promise<unknown> {
    return until(
      () => this.held.length >= calls,
      () => 'the call did not arrive',
    );
  }
}

async function withPeer(run: (peer: Peer) => Promise<void>, hasMux = true): Promise<void> {
  const peer = new Peer(hasMux);
  await once(peer.server.listen(0, '127.0.0.1'), 'listening');
  try {
    await run(peer);
  } finally {
    peer.client.close();
    peer.plain.close();
    peer.server.closeAllConnections();
    peer.server.close();
  }
}

function closed(socket: Socket): Promise<unknown> {
  return new Promise((resolve) => socket.once('close', resolve));
}

test('frames are read the same wherever the stream is split', () => {
  const frames = ['one', '', 'three'].map((text, id) => {
    return { id, status: 200, body: Buffer.from(text) };
  });
  const stream = Buffer.concat(frames.map(({ id, status, body }) => encodeFrame(id, status, body)));
  for (let size = 1; size <= stream.length; size++) {
    const [reader, read] = [new FrameReader(), [] as unknown[]];
    for (let at = 0; at < stream.length; at += size)
      read.push(...reader.read(stream.subarray(at, at + size))!);
    assert.equal([read, reader.buffered], [frames, 0]);
  }
});

test('the start of a frame does not keep a large frame before it in memory', () => {
  const reader = new FrameReader();
  const next = encodeFrame(2, 200, Buffer.from('next'));
  const chunk = Buffer.concat([encodeFrame(1, 200, Buffer.alloc(100_000)), next.subarray(0, 8)]);
  reader.read(chunk);
  chunk.fill(0);
  assert.equal(reader.read(next.subarray(8)), [{ id: 2, status: 200, body: Buffer.from('next') }]);
});

test('a shortage of connections closes an unused connection, but not a busy one', async () => {
  await withPeer(async (peer) => {
    const post = await peer.connect();
    const unused = await peer.rawSocket();
    const call = post('hold');
    await peer.untilHeld();
    closeIdle(peer.server);
    await closed(unused);
    assert.is(String((await post('next')).body), 'next');
    peer.held[0]!();
    await call;
  });
});

test('calls share one connection, and a slow one delays no other', async () => {
  await withPeer(async (peer) => {
    const post = await peer.connect();
    const slow = post('hold');
    const { body, headers } = await post('quick');
    assert.equal([String(body), headers['peer-name']], ['quick', 'b']);
    peer.held[0]!();
    assert.equal([String((await slow).body), peer.upgraded.length], ['hold', 1]);
  });
});

test('a burst of calls waits for the upgrade, and opens no connection for each', async () => {
  await withPeer(async ({ client, request, paths }) => {
    const post = () => client.post({ ...request, body: Buffer.from('echo') });
    await Promise.all(Array.from({ length: 20 }, post));
    assert.equal(paths, ['/fast']);
  });
});

test('a peer that was down is asked for the upgrade as soon as it is back', async () => {
  await withPeer(async (peer) => {
    const { client, request, server } = peer;
    const { port } = server.address() as AddressInfo;
    await once(server.close(), 'close');
    const error = await client.post({ ...request, body: Buffer.from('') }).catch((one) => one);
    assert.ok(error instanceof NoAnswer && !error.isSent);
    await once(server.listen(port, '127.0.0.1'), 'listening');
    await peer.connect();
  });
});

test('a peer that refuses the upgrade is asked once, and gets plain requests', async () => {
  await withPeer(async ({ client, request, paths }) => {
    const post = () => client.post({ ...request, body: Buffer.from('echo') });
    await until(
      async () => (await post()).status === 200 && paths.includes(MUX_PATH),
      () => 'no upgrade was tried',
    );
    for (let i = 0; i < 5; i++) assert.is(String((await post()).body), 'plain');
    assert.is(paths.filter((path) => path === MUX_PATH).length, 1);
  }, false);
});

test('a call on a broken connection is repeated as a plain request, and says so', async () => {
  await withPeer(async (peer) => {
    const call = (await peer.connect())('hold');
    await peer.untilHeld();
    peer.upgraded[0]!.destroy();
    const { body, isRepeated } = await call;
    assert.equal([String(body), isRepeated], ['plain', true]);
    await peer.connect();
  });
});

test('a timeout on a silent connection closes it, once its other calls have ended', async () => {
  await withHeldTimeouts((findTimeout) => {
    return withPeer(async (peer) => {
      const post = await peer.connect();
      const [first, second] = [post('hold').catch((error: unknown) => error), post('hold')];
      await peer.untilHeld(2);
      const closing = closed(peer.upgraded[0]!);
      (await findTimeout(TIMEOUT_MS))();
      const error = await first;
      assert.ok(error instanceof NoAnswer && error.isSent);
      assert.is(String((await post('next')).body), 'plain');
      peer.held[1]!();
      assert.is(String((await second).body), 'hold');
      await closing;
    });
  });
});

test('a closing server answers the calls in flight, rejects new ones, and then closes', async () => {
  await withPeer(async (peer) => {
    const post = await peer.connect();
    const call = post('hold');
    await peer.untilHeld();
    const drained = drain(peer.server, 2 ** 30);
    const error = await post('late').catch((error: unknown) => error);
    assert.ok(error instanceof NoAnswer && !error.isSent);
    peer.held[0]!();
    assert.is((await call).status, 200);
    await drained;
  });
});

test('a frame over the size limit or the intake limit closes its connection', async () => {
  await withPeer(async (peer) => {
    const header = encodeFrame(1, 0, Buffer.alloc(maxBytes + 1)).subarray(0, 10);
    const incomplete = encodeFrame(1, 0, Buffer.alloc(2 * INTAKE_BYTES)).subarray(0, -1);
    for (const bytes of [header, incomplete]) {
      const socket = await peer.rawSocket();
      socket.write(bytes);
      await closed(socket);
    }
    assert.is(String((await (await peer.connect())('again')).body), 'again');
  });
});

test('a request that offers another upgrade is served as usual', async () => {
  await withPeer(async ({ request, paths }) => {
    const headers = { Connection: 'Upgrade', Upgrade: 'h2c' };
    const [response] = await once(get(`${request.url}/metrics`, { headers }), 'response');
    assert.equal([response.resume().statusCode, paths], [200, ['/metrics']]);
  });
});

test.run();
