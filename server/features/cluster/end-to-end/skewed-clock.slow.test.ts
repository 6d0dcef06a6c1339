// Two server processes, one of which runs with its wall clock six minutes ahead.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freeStablePorts } from '../../../../tools/rig/ports.ts';
import { until } from '../../../../tools/rig/until.ts';

const PROGRAM = fileURLToPath(new URL('../../../main.js', import.meta.url));
/** Sets the process's clock six minutes ahead, until SIGUSR2 corrects it. */
const AHEAD = `const now = Date.now;
let aheadMs = 360000;
Date.now = () => now() + aheadMs;
process.on('SIGUSR2', () => (aheadMs = 0));`;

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

  start(clock: 'right' | 'ahead', setting = ''): void {
    writeFileSync(join(this.directory, 'akamu.toml'), `${this.#config}${setting}\n`);
    const args = [...(clock === 'ahead' ? ['-r', './ahead.cjs'] : []), PROGRAM, 'serve'];
    this.#child = spawn(process.execPath, args, { cwd: this.directory });
    this.#child.stderr!.on('data', (chunk: Buffer) => (this.#log += chunk));
  }

  get log(): string {
    return this.#log;
  }

  correctClock(): void {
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

test('a node six minutes ahead syncs by default, and is not ready if a limit cuts it off', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'akamu-skew-'));
  const [first, second] = (await freeStablePorts(2)) as [number, number];
  const right = new Server(join(directory, 'right'), first, second);
  const skewed = new Server(join(directory, 'skewed'), second, first);
  try {
    right.start('right');
    await right.shows('/healthz', /./);
    for (const file of ['key.pem', 'cert.pem', 'root.pem']) {
      cpSync(join(right.directory, 'data/ca', file), join(skewed.directory, 'data/ca', file));
    }
    skewed.start('ahead');
    for (const server of [right, skewed]) {
      await server.shows('/readyz', /^ready/);
      await server.shows('/metrics', /akamu_gossip_exchanges_total\{.*"told"\} [1-9]/);
      assert.not.match(await server.get('/metrics'), 'reason="freshness"');
    }
    await right.shows('/metrics', /akamu_gossip_peer_clock_skew_seconds\{.*\} 3[56]\d\n/);
    skewed.correctClock();
    await right.shows('/metrics', /akamu_gossip_peer_clock_skew_seconds\{.*\} 0\n/);

    // Only the node that kept running can know whose clock has jumped.
    await skewed.kill();
    skewed.start('ahead', 'gossip_envelope_max_age_secs = 300');
    await skewed.shows('/readyz', /^not ready: this node's clock is wrong: 6 minutes ahead of/);
    await right.shows('/metrics', /akamu_gossip_last_sync_age_seconds ([3-9]|\d\d)/);
    assert.is(await right.get('/readyz'), 'ready\n');
    assert.match(right.log, /verify_and_open response failed.*check the clocks/);

    skewed.correctClock();
    await skewed.shows('/readyz', /^ready/);
    await right.shows('/metrics', /akamu_gossip_last_sync_age_seconds [01][.\n]/);
    assert.not.match(right.log, 'clock is wrong');
  } finally {
    await Promise.all([right.kill(), skewed.kill()]);
    rmSync(directory, { recursive: true, force: true });
  }
});

test.run();
