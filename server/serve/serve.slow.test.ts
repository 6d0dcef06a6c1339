// How the server process exits: on a startup failure, and when its log pipe is closed. The program
// runs as it is installed. Never here: what it serves (tools/interop has the scenarios).

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { suite, test } from 'uvu';
import * as assert from 'uvu/assert';
import { chooseDriver, connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { ENTRY_POINT } from '../../tools/rig/akamu-process.ts';
import { freeStablePorts } from '../../tools/rig/ports.ts';
import { until } from '../../tools/rig/until.ts';
import { createCasIn } from '../cli/testing/node-directory.ts';

// Node.js warns on stderr if both are set, and the test runner sets one of them.
delete process.env['FORCE_COLOR'];
/** Only catches a hang: startup takes seconds on a busy machine. */
const LIMIT_MS = 60_000;
/** Few, but enough for a start, which reads many modules at once. */
const DESCRIPTORS = 400;

const ADMIN = '[admin]\nlisten_addr = "127.0.0.1:0"\n[tls]\nenabled = false\n';

function configuration(acme: string, rest: string): string {
  return `listen_addr = "${acme}"\nbase_url = "http://localhost"\n${rest}`;
}

/** `serve` in a folder, and what it has logged so far. */
function launch(
  cwd: string,
  through: readonly string[] = [],
): { readonly child: ChildProcess; readonly log: () => string } {
  const stdio = ['ignore', 'ignore', 'pipe'] as const;
  const [program = '', ...args] = [...through, process.execPath, ENTRY_POINT, 'serve'];
  const child = spawn(program, args, { cwd, stdio: [...stdio] });
  let text = '';
  child.stderr!.on('data', (chunk: Buffer) => {
    text += chunk.toString();
  });
  return { child, log: () => text };
}

/** Runs `serve` with these addresses until `end` settles, then kills what is left. */
async function withServer(
  acme: string,
  end: (child: ChildProcess, log: () => string, file: string) => Promise<void>,
  rest: string = ADMIN,
  through: readonly string[] = [],
): Promise<void> {
  const directory = tempDir();
  const file = join(directory, 'akamu.toml');
  writeFileSync(file, configuration(acme, rest));
  createCasIn(directory);
  const { child, log } = launch(directory, through);
  const exited = new Promise((resolve) => child.once('exit', resolve));
  try {
    await end(child, log, file);
  } finally {
    child.kill('SIGKILL');
    await exited;
  }
}

/** The exit code, or what it did instead of ending. */
function exitOf(child: ChildProcess): Promise<number | string | null> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve('it goes on'), LIMIT_MS);
    // After `exit` the end of its log may still be in the pipe.
    child.once('close', (code, signal) => {
      clearTimeout(timer);
      resolve(code ?? signal);
    });
  });
}

test('a server that cannot listen exits and releases its database', async () => {
  const other = createServer();
  await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
  const { port } = other.address() as AddressInfo;
  try {
    await withServer(`127.0.0.1:${port}`, async (child, log, file) => {
      assert.is(await exitOf(child), 1);
      assert.match(log(), /another process is using this address/);
      assert.not.match(log(), 'stack=');
      assert.not.ok(existsSync(join(dirname(file), 'data/akamu.db')), 'it must store nothing');
    });
  } finally {
    other.close();
  }
});

test('a TLS server restarts from the files that it created', async () => {
  await withServer('127.0.0.1:0', async (first, log, file) => {
    await until(() => log().includes('node: listening'), log);
    const stopped = exitOf(first);
    first.kill('SIGTERM');
    assert.is(await stopped, 0);
    const settings = '[admin]\nlisten_addr = "127.0.0.1:0"\n';
    writeFileSync(file, `listen_addr = "127.0.0.1:0"\n${settings}`);
    const again = launch(dirname(file));
    await until(() => /listening|stopped/.test(again.log()), again.log);
    again.child.kill('SIGKILL');
    assert.match(again.log(), 'node: listening');
  });
});

test('a node reports its SQLite driver in the log and in the admin API', async () => {
  const [port] = await freeStablePorts(1);
  const end = async (_: ChildProcess, log: () => string, file: string): Promise<void> => {
    await until(() => log().includes('node: listening'), log);
    const { name, skipped } = chooseDriver();
    const line = /INFO node: using SQLite driver="(\S+)" version="(3[\d.]+)"(?: skipped=(.+))?$/m;
    const [, driver, version, reasons = '""'] = line.exec(log()) ?? [];
    assert.equal([driver, JSON.parse(reasons)], [name, skipped.join('; ')], log());

    const create = [ENTRY_POINT, 'operator', 'create', 'jane', '--role', 'administrator'];
    const created = spawnSync(process.execPath, create, { cwd: dirname(file), encoding: 'utf8' });
    assert.is(created.status, 0, created.stderr);
    const headers = { authorization: `Bearer ${/akamu_\S+/.exec(created.stdout)?.[0]}` };
    const response = await fetch(`http://127.0.0.1:${port}/admin/config`, { headers });
    const { sqlite } = (await response.json()) as { sqlite: unknown };
    assert.equal(sqlite, { driver, version, skipped });
  };
  await withServer('127.0.0.1:0', end, ADMIN.replace(':0', `:${port}`));
});

test('a server without file descriptors says so, and makes room for new clients', async () => {
  const idle: Socket[] = [];
  const end = async (_: ChildProcess, log: () => string): Promise<void> => {
    await until(() => log().includes('node: listening'), log);
    const port = Number(/acme="127\.0\.0\.1:(\d+)"/.exec(log())![1]);
    for (let i = 0; i < DESCRIPTORS; i++) {
      const socket = connect(port, '127.0.0.1').on('error', () => {});
      socket.resume().write('GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n');
      idle.push(socket);
    }
    await until(() => log().includes('out of file descriptors'), log);
    assert.match(log(), /ERROR node: out of file descriptors; .* fix="raise LimitNOFILE /);
    // Connections that were not idle yet are closed at the next check.
    const isServed = (): Promise<boolean> =>
      fetch(`http://127.0.0.1:${port}/healthz`).then(
        ({ status }) => status === 200,
        () => false,
      );
    await until(isServed, log);
  };
  const through = ['sh', '-c', `ulimit -n ${DESCRIPTORS}; exec "$0" "$@"`];
  await withServer('127.0.0.1:0', end, ADMIN, through);
  for (const socket of idle) socket.destroy();
});

test('a server whose log pipe is closed keeps running, and stops cleanly', async () => {
  await withServer('127.0.0.1:0', async (child, log) => {
    await until(() => log().includes('ACME directory'), log);
    child.stderr!.destroy();
    child.kill('SIGHUP');
    await new Promise((resolve) => setTimeout(resolve, 200));
    assert.is(child.exitCode, null);
    const exit = exitOf(child);
    child.kill('SIGTERM');
    child.kill('SIGHUP');
    assert.is(await exit, 0);
  });
});

test('a node waiting for its lost database exits on request, and stops retrying', async () => {
  await withServer('127.0.0.1:0', async (child, log, file) => {
    await until(() => log().includes('node: listening'), log);
    rmSync(join(dirname(file), 'data/akamu.db'));
    child.kill('SIGHUP'); // which the server logs
    await until(() => log().includes('cannot open the database'), log);
    const stopped = exitOf(child);
    child.kill('SIGTERM');
    assert.is(await stopped, 0);
    assert.match(log(), /INFO node: stopped\n$/);
  });
});

test('a server with a corrupt database fails to start and exits', async () => {
  await withServer('127.0.0.1:0', async (child, log, file) => {
    await until(() => log().includes('node: listening'), log);
    const stopped = exitOf(child);
    child.kill('SIGTERM');
    assert.is(await stopped, 0);
    const database = connectSqlite(join(dirname(file), 'data/akamu.db'));
    database.exec('ALTER TABLE meta RENAME TO lost');
    database.close();
    const again = launch(dirname(file));
    const ended = await exitOf(again.child);
    again.child.kill('SIGKILL');
    assert.is(ended, 1);
    assert.match(again.log(), 'no such table: meta');
  });
});

test('a missing CA is not recreated', async () => {
  await withServer('127.0.0.1:0', async (child, log, file) => {
    await until(() => log().includes('node: listening'), log);
    const stopped = exitOf(child);
    child.kill('SIGTERM');
    assert.is(await stopped, 0);
    const ca = join(dirname(file), 'data/ca');
    rmSync(ca, { recursive: true });
    const again = spawnSync(process.execPath, [ENTRY_POINT, 'serve'], { cwd: dirname(file) });
    assert.is(again.status, 1);
    const output = again.stderr.toString();
    assert.match(
      output,
      /ERROR node: exiting after a fatal error .*is missing.*akamu ca create"\n$/,
    );
    assert.not.ok(existsSync(ca));
  });
});

test('a reload adds peers to a node that had none, and calls them', async () => {
  const [port, peer] = await freeStablePorts(2);
  const section = (peers: string): string => {
    const rest = `[admin]\nlisten_addr = "127.0.0.1:${port}"\n[tls]\nenabled = false\n`;
    return `${rest}[gossip]\npeers = [${peers}]\ninterval_secs = 1\n`;
  };
  await withServer(
    '127.0.0.1:0',
    async (child, log, file) => {
      await until(() => log().includes('node: listening'), log);
      assert.match(log(), 'INFO gossip: no peers configured — loop disabled');
      const url = `http://127.0.0.1:${peer}`;
      writeFileSync(file, configuration('127.0.0.1:0', section(`"${url}"`)));
      child.kill('SIGHUP');
      await until(() => log().includes('no KEM key'), log);
      assert.match(log(), `INFO gossip: no KEM key for peer, skipping peer="${url}"`);
      assert.not.match(log(), 'restart to apply it');
    },
    section(''),
  );
});

test('a stopping node fails /readyz but keeps serving, until a second signal', async () => {
  const end = async (child: ChildProcess, log: () => string): Promise<void> => {
    await until(() => log().includes('node: listening'), log);
    const origin = `http://${/acme="(.*?)"/.exec(log())![1]}`;
    assert.is((await fetch(`${origin}/readyz`)).status, 200);
    child.kill('SIGTERM');
    await until(() => log().includes('shutdown delay'), log);
    const ready = await fetch(`${origin}/readyz`);
    assert.equal([ready.status, await ready.text()], [503, 'not ready: stopping\n']);
    const { status, headers } = await fetch(`${origin}/acme/new-nonce`);
    assert.equal([status, headers.get('connection')], [204, 'close']);
    const stopped = exitOf(child);
    child.kill('SIGTERM');
    assert.is(await stopped, 0);
  };
  await withServer('127.0.0.1:0', end, `${ADMIN}[server]\nshutdown_delay_secs = 300\n`);
});

test('a cluster node with no start left waits, alive but not ready, until it is stopped', async () => {
  const [port] = await freeStablePorts(1);
  const end = async (first: ChildProcess, log: () => string, file: string): Promise<void> => {
    await until(() => log().includes('node: listening'), log);
    first.kill('SIGKILL');
    await exitOf(first);
    const database = connectSqlite(join(dirname(file), 'data/akamu.db'));
    database.exec(`UPDATE meta SET value = '0 ${Date.now()}' WHERE key = 'start-budget'`);
    database.close();
    const again = launch(dirname(file));
    try {
      await until(() => again.log().includes('restarted too often'), again.log);
      assert.is((await fetch(`http://127.0.0.1:${port}/healthz`)).status, 200);
      const ready = await fetch(`http://127.0.0.1:${port}/readyz`);
      assert.match(await ready.text(), 'not ready: restarted too often; waiting to start');
      again.child.kill('SIGTERM');
      assert.is(await exitOf(again.child), 0);
    } finally {
      again.child.kill('SIGKILL');
    }
  };
  await withServer('127.0.0.1:0', end, `${ADMIN.replace(':0', `:${port}`)}[gossip]\n`);
});

const WITH_CA_LISTENER = `ca_listen_addr = "127.0.0.1:0"\n${ADMIN}`;

/** Tests that leave the server running share one. */
const running = suite<{ child: ChildProcess; log: () => string; file: string }>('a running server');

running.before(async (context) => {
  const directory = tempDir();
  context.file = join(directory, 'akamu.toml');
  writeFileSync(context.file, configuration('127.0.0.1:0', WITH_CA_LISTENER));
  createCasIn(directory);
  Object.assign(context, launch(directory));
  await until(() => context.log().includes('node: listening'), context.log);
});
running.after(async ({ child }) => {
  if (child.kill('SIGKILL')) await exitOf(child);
});

running('a node without [gossip] logs that it is standalone, and has no keys', ({ log }) => {
  assert.match(log(), /^\S+ INFO gossip: no peers configured — loop disabled$/m);
});

running(
  'a second server in the same directory says what it is waiting for, and exits',
  ({ file }) => {
    const second = spawnSync(process.execPath, [ENTRY_POINT, 'serve'], { cwd: dirname(file) });
    assert.is(second.status, 1);
    const [, waiting, end] = second.stderr.toString().trim().split('\n');
    assert.match(
      waiting!,
      /INFO node: waiting for the database database="data\/akamu\.db" reason=/,
    );
    assert.match(end!, /ERROR node: .*another process has the database open: .* stop that process/);
  },
);

running(
  'RFC 5280 §4.2.2.1: plain HTTP serves only CRLs and CA certificates',
  async ({ log, file }) => {
    const origin = `http://${/ ca="(\S+)"/.exec(log())?.[1]}`;
    const send = (path: string, init?: RequestInit): Promise<Response> =>
      fetch(origin + path, init);
    const fetchCertificate = async (path: string): Promise<X509Certificate> => {
      const reply = await send(path);
      assert.is(reply.headers.get('content-type'), 'application/pkix-cert');
      return new X509Certificate(new Uint8Array(await reply.arrayBuffer()));
    };
    const [issuer, root] = [
      await fetchCertificate('/ca/default/issuer.cer'),
      await fetchCertificate('/ca/root.cer'),
    ];
    assert.ok(issuer.verify(root.publicKey));
    const pem = readFileSync(join(dirname(file), 'data/ca/root.pem'));
    assert.is(root.fingerprint256, new X509Certificate(pem).fingerprint256);

    const list = await send('/ca/crl');
    assert.is(list.headers.get('content-type'), 'application/pkix-crl');
    assert.is(new Uint8Array(await list.arrayBuffer())[0], 0x30);
    const tag = list.headers.get('etag')!;
    const again = await send('/ca/crl', { headers: { 'If-None-Match': `"other", W/${tag}` } });
    assert.equal([again.status, await again.text()], [304, '']);

    assert.is((await send('/ca/crl', { method: 'POST' })).status, 405);
    assert.is((await send('/readyz')).status, 200);
    for (const path of ['/', '/acme/directory', '/metrics', '/ca/../acme/directory', '/ca/x']) {
      assert.is((await send(path)).status, 404, path);
    }
  },
);

running(
  'the keep-alive timeout exceeds that of any load balancer, and is configurable',
  async ({ child, log, file }) => {
    const address = /acme="(.*?)"/.exec(log())![1];
    const kept = async (): Promise<string | null> => {
      return (await fetch(`http://${address}/acme/directory`)).headers.get('keep-alive');
    };
    assert.is(await kept(), 'timeout=620');
    writeFileSync(
      file,
      configuration('127.0.0.1:0', `${WITH_CA_LISTENER}[server]\nkeep_alive_secs = 70\n`),
    );
    child.kill('SIGHUP');
    await until(() => log().includes('config: reloaded'), log);
    assert.is(await kept(), 'timeout=70');
  },
);

running(
  'a reload without the config file keeps the current settings, and says so',
  async ({ child, log, file }) => {
    const before = log().length;
    rmSync(file);
    child.kill('SIGHUP');
    await until(() => log().includes('reload failed'), log);
    assert.match(
      log(),
      /ERROR config: reload failed; keeping the previous configuration .* no such file/,
    );
    assert.not.match(log().slice(before), 'config: reloaded');
  },
);

test.run();
running.run();
