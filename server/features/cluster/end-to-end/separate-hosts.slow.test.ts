// Two hosts, as network namespaces, whose config files have nothing but a [gossip] section with
// `peers`.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../../core/testing/skip.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { ENTRY_POINT } from '../../../../tools/rig/akamu-process.ts';
import { until } from '../../../../tools/rig/until.ts';
import { createCasIn } from '../../../cli/testing/node-directory.ts';

const TITLE = 'on separate hosts, the admin port accepts gossip and nothing else';
const LIMIT_MS = 60_000;

class Host {
  readonly directory: string;
  readonly #holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep 600']);
  readonly isUp = once(this.#holder.stdout, 'data');
  #server: ChildProcess | undefined;
  log = '';

  constructor(directory: string, peer: string) {
    this.directory = directory;
    mkdirSync(directory);
    writeFileSync(join(directory, 'akamu.toml'), `[gossip]\npeers = ["http://${peer}:8081"]\n`);
  }

  get pid(): string {
    return String(this.#holder.pid);
  }

  run(...command: readonly string[]): string {
    const args = ['--target', this.pid, '--net', ...command];
    const { status, stdout, stderr } = spawnSync('nsenter', args, { encoding: 'utf8' });
    assert.is(status, 0, `${command.join(' ')}: ${stderr}`);
    return stdout;
  }

  /** The HTTP status of a request from this host. */
  status(url: string, ...more: readonly string[]): string {
    const quiet = ['-sSk', '--noproxy', '*', '-o', '/dev/null', '-w', '%{http_code}'];
    return this.run('curl', ...quiet, ...more, url);
  }

  serve(): void {
    const args = ['--target', this.pid, '--net', process.execPath, ENTRY_POINT, 'serve'];
    this.#server = spawn('nsenter', args, { cwd: this.directory });
    this.#server.stderr!.on('data', (chunk: Buffer) => {
      this.log += chunk.toString();
    });
  }

  logged(text: string): Promise<void> {
    return until(
      () => this.log.includes(text),
      () => this.log,
      LIMIT_MS,
    );
  }

  async stop(): Promise<void> {
    for (const child of [this.#server, this.#holder]) {
      if (child?.kill('SIGKILL')) await once(child, 'exit');
    }
  }
}

async function check(one: Host, two: Host): Promise<void> {
  await Promise.all([one.isUp, two.isUp]);
  one.run('ip', 'link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', two.pid);
  for (const [index, host] of [one, two].entries()) {
    host.run('ip', 'addr', 'add', `10.9.0.${index + 1}/24`, 'dev', 'eth0');
    for (const link of ['lo', 'eth0']) host.run('ip', 'link', 'set', link, 'up');
  }
  createCasIn(one.directory);
  one.serve();
  await one.logged('listening');
  const readiness = (): string =>
    one.run('curl', '-sS', '--noproxy', '*', '127.0.0.1:8081/metrics');
  assert.match(readiness(), '\nakamu_ready 0\n');
  cpSync(join(one.directory, 'data/ca'), join(two.directory, 'data/ca'), { recursive: true });
  two.serve();
  for (const host of [one, two]) {
    await host.logged('first-contact merge complete');
    assert.is(host.status('http://127.0.0.1:8081/readyz'), '200');
  }
  assert.match(readiness(), '\nakamu_ready 1\n');

  const forged = ['-H', 'Host: 127.0.0.1:8081', '-H', 'X-Forwarded-For: 127.0.0.1'];
  for (const path of [
    '/metrics',
    '/readyz',
    '/admin/ui/',
    '/admin/gossip/identity',
    '/admin/gossip/status',
  ]) {
    assert.is.not(one.status(`http://127.0.0.1:8081${path}`), '404', path);
    assert.is(two.status(`http://10.9.0.1:8081${path}`, ...forged), '404', path);
    assert.is(two.status(`https://10.9.0.1:8081${path}`), '404', path);
    // This is how a local proxy or a container's port forwarding would pass a request on.
    assert.is(one.status(`http://10.9.0.1:8081${path}`), '404', path);
  }
  const post = ['-H', 'Content-Type: application/json', '-d', '{}'];
  assert.is(two.status('http://10.9.0.1:8081/admin/gossip/remove', ...post), '404');
  assert.is(two.status('http://10.9.0.1:8081/admin/gossip/sync', ...post), '415');
}

if (spawnSync('unshare', ['--net', 'true']).status !== 0) {
  skip(test, TITLE, 'network namespaces need root');
} else {
  test(TITLE, async () => {
    const directory = tempDir();
    const one = new Host(join(directory, 'one'), '10.9.0.2');
    const two = new Host(join(directory, 'two'), '10.9.0.1');
    try {
      await check(one, two);
    } finally {
      await Promise.all([one.stop(), two.stop()]);
    }
  });
}

test.run();
