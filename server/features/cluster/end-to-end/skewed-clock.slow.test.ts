// Two server processes, one of which runs with its wall clock ahead.

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { ENTRY_POINT } from '../../../../tools/rig/akamu-process.ts';
import { freeStablePorts } from '../../../../tools/rig/ports.ts';
import { until } from '../../../../tools/rig/until.ts';
import { createCasIn } from '../../../cli/testing/node-directory.ts';

/** Sets the process's clock ahead by the number in a file, which SIGUSR2 makes it read again. */
const AHEAD = `const now = Date.now;
const read = () => Number(require('node:fs').readFileSync('ahead-ms', 'utf8'));
let aheadMs = read();
Date.now = () => now() + aheadMs;
process.on('SIGUSR2', () => (aheadMs = read()));`;
const SIX_MINUTES_MS = 360_000;
const THREE_DAYS_MS = 259_200_000;
const COMMAND = ['-r', './ahead.cjs', ENTRY_POINT];

class Server {
  readonly directory: string;
  readonly #port: number;
  readonly #config: string;
  #child: ChildProcess | undefined;
  #log = '';

  constructor(directory: string, port: number, peerPort: number) {
    this.directory = directory;
    this.#port = port;
    mkdirSync(directory);
    writeFileSync(join(directory, 'ahead.cjs'), AHEAD);
    this.#config = `listen_addr = "127.0.0.1:0"
base_url = "http://localhost"
[tls]
enabled = false
[admin]
listen_addr = "127.0.0.1:${port}"
[gossip]
interval_secs = 1
peers = ["http://127.0.0.1:${peerPort}"]
`;
  }

  start(aheadMs: number, setting = ''): void {
    writeFileSync(join(this.directory, 'akamu.toml'), `${this.#config}${setting}\n`);
    writeFileSync(join(this.directory, 'ahead-ms'), String(aheadMs));
    createCasIn(this.directory);
    this.#child = spawn(process.execPath, [...COMMAND, 'serve'], { cwd: this.directory });
    this.#child.stderr!.on('data', (chunk: Buffer) => (this.#log += chunk));
  }

  get log(): string {
    return this.#log;
  }

  /** Runs a command on this node's host, with its clock. */
  async run(...args: string[]): Promise<string> {
    const options = { cwd: this.directory };
    return (await promisify(execFile)(process.execPath, [...COMMAND, ...args], options)).stderr;
  }

  setClock(aheadMs: number): void {
    writeFileSync(join(this.directory, 'ahead-ms'), String(aheadMs));
    this.#child!.kill('SIGUSR2');
  }

  async get(path: string): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${this.#port}${path}`).catch(() => undefined);
    return (await response?.text()) ?? '';
  }

  /** Waits until a page matches. */
  shows(path: string, pattern: RegExp): Promise<void> {
    let page = '';
    const matches = async (): Promise<boolean> => pattern.test((page = await this.get(path)));
    return until(matches, () => `${path} does not match ${pattern}:\n${page}\n${this.#log}`);
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }
}

/** Starts the first server, and gives the second its CA. */
async function withServers(run: (right: Server, skewed: Server) => Promise<void>): Promise<void> {
  const directory = tempDir();
  const [first, second] = (await freeStablePorts(2)) as [number, number];
  const right = new Server(join(directory, 'right'), first, second);
  const skewed = new Server(join(directory, 'skewed'), second, first);
  try {
    right.start(0);
    await right.shows('/healthz', /./);
    for (const file of ['key.pem', 'cert.pem', 'root.pem']) {
      cpSync(join(right.directory, 'data/ca', file), join(skewed.directory, 'data/ca', file));
    }
    await run(right, skewed);
  } finally {
    await Promise.all([right.kill(), skewed.kill()]);
  }
}

test('a node six minutes ahead syncs by default, and is not ready if a limit cuts it off', async () => {
  await withServers(async (right, skewed) => {
    skewed.start(SIX_MINUTES_MS);
    for (const server of [right, skewed]) {
      await server.shows('/readyz', /^ready/);
      await server.shows('/metrics', /akamu_gossip_exchanges_total\{.*"told"\} [1-9]/);
      assert.not.match(await server.get('/metrics'), 'reason="freshness"');
    }
    await right.shows('/metrics', /akamu_gossip_peer_clock_skew_seconds\{.*\} 3[56]\d\n/);
    skewed.setClock(0);
    await right.shows('/metrics', /akamu_gossip_peer_clock_skew_seconds\{.*\} 0\n/);

    // Only the node that kept running can know whose clock has jumped.
    await skewed.kill();
    skewed.start(SIX_MINUTES_MS, 'gossip_envelope_max_age_secs = 300');
    await skewed.shows('/readyz', /^not ready: this node's clock is wrong: 6 minutes ahead of/);
    await right.shows('/metrics', /akamu_gossip_last_sync_age_seconds ([3-9]|\d\d)/);
    await until(
      () => /verify_and_open response failed.*check the clocks/.test(right.log),
      () => `the log does not blame the clocks:\n${right.log}`,
    );
    assert.is(await right.get('/readyz'), 'ready\n');

    skewed.setClock(0);
    await skewed.shows('/readyz', /^ready/);
    await right.shows('/metrics', /akamu_gossip_last_sync_age_seconds [01][.\n]/);
    assert.not.match(right.log, 'clock is wrong');
  });
});

test('a node whose clock jumped stops while its peer serves, until it is confirmed', async () => {
  await withServers(async (right, skewed) => {
    const wrong = /^not ready: this node's clock is wrong: 3 days ahead of another node/;
    skewed.start(0);
    for (const server of [right, skewed]) await server.shows('/readyz', /^ready/);
    skewed.setClock(THREE_DAYS_MS);
    await skewed.shows('/readyz', wrong);
    assert.is(await right.get('/readyz'), 'ready\n');

    await right.kill();
    await skewed.shows('/readyz', /^ready/);
    // After both have restarted, only the database knows of the jump.
    await skewed.kill();
    skewed.start(THREE_DAYS_MS);
    right.start(0);
    await right.shows('/readyz', /^ready/);
    await skewed.shows('/readyz', wrong);

    assert.match(await skewed.run('node', 'confirm-clock', '--yes'), 'trusts its clock');
    assert.is(await skewed.get('/readyz'), 'ready\n');
  });
});

test.run();
