import { once } from 'node:events';
import { Agent, createServer, get } from 'node:http';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { ClientService } from '../../core/gossip/readiness.ts';
import { drain, listen } from '../../io/http/listen.ts';
import { textLog } from '../../io/testing/logs.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { until } from '../../tools/rig/until.ts';
import { ClientPorts } from './client-ports.ts';

allowWarnings('cannot reopen a port');

const LARGE_CRL = Buffer.alloc(32_000_000);

async function bound(name: 'acme' | 'ca') {
  const server = createServer({ keepAliveTimeout: 600_000 }, ({ url }, reply) =>
    reply.end(url === '/large' ? LARGE_CRL : ''),
  );
  const address = await listen(server, `127.0.0.1:${await freeStablePort()}`, name);
  const agent = new Agent({ keepAlive: true });
  /** The response's `Connection` header, or the error. */
  const request = (through: Agent | false = agent) =>
    new Promise((resolve) => {
      get(`http://${address}`, { agent: through }, (reply) => {
        reply.resume().on('close', () => resolve(reply.headers.connection));
      }).on('error', ({ code }: NodeJS.ErrnoException) => resolve(code));
    });
  const hasIdleConnection = () => Object.keys(agent.freeSockets).length > 0;
  return { name, setting: name, server, address, request, hasIdleConnection };
}

async function setUp() {
  const acme = await bound('acme');
  const ca = await bound('ca');
  const node = { service: 'all' as ClientService, hasCrl: true };
  const errors: string[] = [];
  const write = (line: string) => errors.push(line);
  const ports = new ClientPorts({
    listeners: [acme, ca],
    service: () => node.service,
    probeCrl: (done) => done(node.hasCrl),
    log: textLog(write, 'error'),
  });
  const serve = (service: ClientService) => {
    node.service = service;
    return new Promise<void>((resolve) => ports.update(resolve));
  };
  return { acme, ca, node, errors, ports, serve };
}

function portsTest(
  name: string,
  run: (fixture: Awaited<ReturnType<typeof setUp>>) => Promise<void>,
) {
  test(name, async () => {
    const fixture = await setUp();
    await run(fixture).finally(async () => {
      await fixture.ports.stop();
      await Promise.all([fixture.acme, fixture.ca].map(({ server }) => drain(server, 0)));
    });
  });
}

portsTest('a port that was taken meanwhile is reported once, and retried', async (fixture) => {
  const { acme, errors, ports, serve } = fixture;
  await serve('none');
  const other = createServer().unref();
  await listen(other, acme.address, 'other');
  const listeners = acme.server.listenerCount('listening');
  for (let attempt = 0; attempt < 3; attempt++) await serve('all');
  assert.is(errors.length, 1);
  assert.match(ports.closedReason!, 'another process is using this address');
  assert.is(acme.server.listenerCount('listening'), listeners);
  await once(other.close(), 'close');
  await until(() => ports.closedReason === undefined, String);
  assert.is(await acme.request(), 'keep-alive');
});

portsTest(
  'an unready node drops idle connections, and reopens with keep-alive',
  async (fixture) => {
    const { acme, ca, serve } = fixture;
    for (const port of [acme, ca]) {
      assert.is(await port.request(), 'keep-alive');
      await serve('none');
      await until(() => !port.hasIdleConnection(), String);
      assert.is(await port.request(), 'ECONNREFUSED');
      await serve('all');
      assert.is(await port.request(), 'keep-alive');
    }
  },
);

portsTest('a stopping node serves one more request on an idle connection', async (fixture) => {
  const { acme, ca, serve } = fixture;
  await acme.request();
  await serve('crls');
  assert.is(await acme.request(false), 'ECONNREFUSED');
  assert.is(await acme.request(), 'close');
  assert.is(await ca.request(), 'keep-alive');
});

portsTest('a cut-off node drops idle ACME connections, and keeps its CRL port', async (fixture) => {
  const { acme, ca, serve } = fixture;
  await acme.request();
  await serve('cut off');
  await until(() => !acme.hasIdleConnection(), String);
  assert.equal([await acme.request(), await ca.request()], ['ECONNREFUSED', 'keep-alive']);
});

portsTest('the CRL port is open only while there is a CRL to serve', async (fixture) => {
  const { acme, ca, node, serve } = fixture;
  node.hasCrl = false;
  await serve('revocations');
  await until(() => !ca.server.listening, String);
  assert.ok(acme.server.listening);
  await serve('crls');
  node.hasCrl = true;
  await until(() => ca.server.listening, String);
  assert.not.ok(acme.server.listening);
});

portsTest('a download in progress outlasts the closing of its port', async ({ ca, serve }) => {
  const reply = await fetch(`http://${ca.address}/large`);
  await serve('none');
  assert.is((await reply.arrayBuffer()).byteLength, LARGE_CRL.length);
});

test.run();
