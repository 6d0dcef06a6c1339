// Delivery to a test syslog server that goes down and comes back.

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { type AddressInfo, createServer, type Server, type Socket as Stream } from 'node:net';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../core/testing/skip.ts';
import { hostTls } from '../../../io/pki/client-tls.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { until } from '../../../tools/rig/until.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import type { TlsIdentity } from '../../http/tls.ts';
import { issueToServer } from '../own-tls/own-certificate.ts';
import type { PositionedLine } from './feed.ts';
import { encodeFrame, Syslog } from './syslog.ts';

allowWarnings('cannot send the audit log to syslog');

const [HOST, LIMIT_MS] = ['127.0.0.1', 60_000];
const numbered = (...numbers: readonly number[]): readonly PositionedLine[] => {
  return numbers.map((line) => ({ chain: 'n', page: 0, line, atMs: 0, text: `{"line":${line}}` }));
};

const logTo = (logged: string[]) => textLog((line) => logged.push(line));

/** A listener that records what it receives. */
class Listener {
  got = '';
  readonly #connections = new Set<Stream>();
  #server: Server | undefined;

  async open(at: number | string = 0, identity?: TlsIdentity): Promise<number> {
    const take = (socket: Stream): void => {
      this.#connections.add(socket);
      socket.on('error', () => {}).setEncoding('utf8');
      socket.on('data', (text) => {
        this.got += text;
      });
    };
    const server = identity === undefined ? createServer(take) : createTlsServer(identity, take);
    this.#server = server.on('tlsClientError', () => {});
    const where = typeof at === 'string' ? { path: at } : { port: at, host: HOST };
    await new Promise<void>((resolve) => server.listen(where, resolve));
    return typeof at === 'string' ? 0 : (server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server!.close(resolve));
    for (const socket of this.#connections) socket.destroy();
    await closed;
  }

  /** Closes its connections, but keeps accepting new ones. */
  hangUp(): void {
    for (const socket of this.#connections) socket.destroy();
    this.#connections.clear();
  }

  async has(text: string): Promise<void> {
    await until(
      () => this.got.includes(text),
      () => `${text} did not come: ${this.got}`,
      LIMIT_MS,
    );
  }
}

test('RFC 5424 §6: a message has a header, and over TCP a length prefix (RFC 6587 §3.4.1)', () => {
  const line = { atMs: Date.UTC(2027, 0, 31), text: '{"by":"jäne"}' };
  const address = { host: HOST, port: 1 };
  const message = encodeFrame({ transport: 'udp', ...address }, line);
  assert.match(
    message,
    /^<109>1 2027-01-31T00:00:00\.000Z [!-~]+ akamu \d+ audit - \{"by":"jäne"\}$/,
  );
  const counted = encodeFrame({ transport: 'tcp', ...address }, line);
  assert.is(counted, `${Buffer.byteLength(message)} ${message}`);
});

test('over TCP, lines from a syslog outage are delivered once it is back', async () => {
  const [listener, logged] = [new Listener(), [] as string[]];
  const port = await listener.open(await freeStablePort());
  const syslog = new Syslog(`tcp://${HOST}:${port}`, logTo(logged), undefined, () => 0);
  try {
    void syslog.take(numbered(1, 2));
    await listener.has('{"line":2}');
    assert.match(listener.got, /^\d+ <109>1 .*\{"line":1\}\d+ <109>1 .*\{"line":2\}$/);
    assert.equal(syslog.pending(), numbered(1, 2), 'nobody says that it has arrived');
    await listener.close();
    void syslog.take(numbered(3));
    await until(
      () => logged.length > 0,
      () => 'it was not noticed',
      LIMIT_MS,
    );
    assert.match(logged[0]!, /WARN node: cannot send the audit log to syslog .*reason=.*fix=/);
    void syslog.take(numbered(4));
    await listener.open(port);
    await listener.has('{"line":4}');
    assert.match(listener.got, /"line":3.*"line":4/);
    assert.is(logged.length, 1);
  } finally {
    await syslog.close();
    await listener.close();
  }
});

test('a syslog that closes idle connections gets the latest lines twice, but not endlessly', async () => {
  const listener = new Listener();
  const port = await listener.open();
  let nowMs = 0;
  const syslog = new Syslog(`tcp://${HOST}:${port}`, logTo([]), undefined, () => nowMs);
  const times = (): number => listener.got.split('{"line":1}').length - 1;
  try {
    void syslog.take(numbered(1));
    for (const count of [1, 2]) {
      await until(
        () => times() === count,
        () => `it came ${times()} times`,
        LIMIT_MS,
      );
      nowMs += 10_000;
      listener.hangUp();
    }
    void syslog.take(numbered(2));
    await listener.has('{"line":2}');
    assert.is(times(), 2);
  } finally {
    await syslog.close();
    await listener.close();
  }
});

test('an outage is a failure until a connection lasts, even if no further line is sent', async () => {
  const listener = new Listener();
  const port = await freeStablePort();
  let nowMs = 0;
  const syslog = new Syslog(`tcp://${HOST}:${port}`, logTo([]), undefined, () => nowMs);
  try {
    assert.equal(syslog.failures, []);
    void syslog.take(numbered(1));
    await until(() => syslog.failures.length > 0, String, LIMIT_MS);
    assert.match(syslog.failures[0]!.reason, /refused/i);
    await listener.open(port);
    await listener.has('{"line":1}');
    assert.is(syslog.failures.length, 1, 'a new connection must not count as working yet');
    nowMs += 10_000;
    await until(() => syslog.failures.length === 0, String, LIMIT_MS);
  } finally {
    await syslog.close();
    await listener.close();
  }
});

test('over TLS, only a syslog that this host trusts gets anything', async () => {
  const folder = tempDir();
  const before = process.env['SSL_CERT_FILE'];
  // Node.js reads it only once.
  process.env['SSL_CERT_FILE'] = join(folder, 'own', 'root.pem');
  const attempt = async (name: string): Promise<readonly [string, string]> => {
    const files = { keyFile: join(folder, name, 'key'), certFile: join(folder, name, 'cert') };
    const periods = { validityDays: 90, caValidityYears: 10 };
    const ca = openCa(
      { id: 'default', keyType: 'ec:P-256', commonName: name, ...files, ...periods },
      { nowMs: Date.now(), random: (length) => new Uint8Array(randomBytes(length)) },
    );
    const [listener, logged] = [new Listener(), [] as string[]];
    const port = await listener.open(0, issueToServer([`https://${HOST}`], ca, 30, Date.now()));
    let connections = 0;
    const tls = async () => {
      connections++;
      return hostTls();
    };
    const syslog = new Syslog(`tls://${HOST}:${port}`, logTo(logged), tls);
    for (const line of [1, 2]) void syslog.take(numbered(line));
    assert.is(connections, 1, 'lines must queue while the TLS options are pending');
    await until(
      () => logged.length > 0 || listener.got !== '',
      () => 'nothing happened',
      LIMIT_MS,
    );
    await syslog.close();
    await listener.close();
    return [listener.got, logged.join('')];
  };
  try {
    const [got, logged] = await attempt('own');
    assert.match(got, '{"line":1}', logged);
    const others = await attempt('others');
    assert.is(others[0], '');
    assert.match(
      others[1],
      /cannot send the audit log to syslog .*reason=".*(?:certificate|issuer)/,
    );
  } finally {
    if (before === undefined) delete process.env['SSL_CERT_FILE'];
    else process.env['SSL_CERT_FILE'] = before;
  }
});

test('over UDP, refused lines are delivered once a server is listening', async () => {
  const got: string[] = [];
  const listen = async (port: number): Promise<Socket> => {
    const socket = createSocket('udp4', (message) => got.push(message.toString()));
    await new Promise<void>((resolve) => socket.bind(port, HOST, resolve));
    return socket;
  };
  const port = await freeStablePort();
  const logged: string[] = [];
  const syslog = new Syslog(`udp://${HOST}:${port}`, logTo(logged));
  void syslog.take(numbered(1, 2));
  await until(
    () => logged.length > 0,
    () => 'it was not noticed',
    LIMIT_MS,
  );
  const socket = await listen(port);
  try {
    await until(
      () => got.some((message) => message.endsWith('{"line":2}')),
      () => `it did not come: ${got}`,
      LIMIT_MS,
    );
    assert.match(got[0]!, /^<109>1 .* - \{"line":1\}$/);
  } finally {
    await syslog.close();
    socket.close();
  }
});

test('sending and closing do not block, however much is queued for an unreachable syslog', async () => {
  const port = await freeStablePort();
  const syslog = new Syslog(`tcp://${HOST}:${port}`, logTo([]));
  const startMs = performance.now();
  const taken: boolean[] = [];
  for (let i = 0; i < 100; i++) taken.push(await syslog.take(numbered(...Array(1_000).keys())));
  assert.equal([taken.filter(Boolean).length, syslog.capacity], [10, 0], 'the rest can come later');
  await syslog.close();
  assert.ok(performance.now() - startMs < LIMIT_MS / 2);
});

const hasLogger = (() => {
  try {
    return /socket-errors/.test(execFileSync('logger', ['--help'], { encoding: 'utf8' }));
  } catch {
    return false;
  }
})();
if (!hasLogger) skip(test, 'the local syslog', 'logger from util-linux is not installed');
else {
  test('the local syslog gets lines through logger', async () => {
    const folder = tempDir();
    const listener = new Listener();
    await listener.open(join(folder, 'log'));
    const syslog = new Syslog(`unix:${join(folder, 'log')}`, logTo([]));
    try {
      void syslog.take(numbered(1));
      await listener.has('{"line":1}');
      assert.match(listener.got, /^<85>.* akamu-audit: \{"line":1\}/);
    } finally {
      await syslog.close();
      await listener.close();
    }
  });
}

test.run();
