// HAProxy, nginx and Caddy with generated configurations, in front of real CA listeners whose
// engines are fakes.

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get, type Server } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../../core/testing/skip.ts';
import { SILENT_LOG } from '../../../../io/testing/logs.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { freeStablePorts } from '../../../../tools/rig/ports.ts';
import { until } from '../../../../tools/rig/until.ts';
import type { Config } from '../../../config/config.ts';
import type { Engine } from '../../../node/engine.ts';
import { readConfig } from '../../../testing/config.ts';
import { edge } from '../../acme/http/edge.ts';
import { caServer } from '../../revocation/listener.ts';
import { caddy, haproxy, layoutOf, nginx } from './balancer.ts';

const HOSTS = ['127.0.0.11', '127.0.0.12'];
const PROGRAMS = [
  [haproxy, ['-db', '-f']],
  [nginx, ['-p', '.', '-e', 'stderr', '-g', 'daemon off; pid pid;', '-c']],
  [caddy, ['run', '--adapter', 'caddyfile', '--config']],
] as const;

function unreadyNode(config: Config, hasCrl: boolean): Server {
  const answer: Engine['answer'] = (_, answered) => {
    answered(hasCrl ? { status: 200, headers: [], body: 'the CRL', route: 'crl' } : undefined);
    return () => {};
  };
  const engine: Engine = {
    answer,
    operator: () => 'stopped',
    unreadyReason: 'no HSM',
    isDownloading: false,
    isDatabaseDown: false,
    repeatedFailure: undefined,
    clockDoubt: undefined,
    reason: undefined,
  };
  return caServer(
    config,
    engine,
    edge({ maxBodyBytes: 1 }, answer, () => {}),
    SILENT_LOG,
  );
}

/** Whether every node's turn yields the CRL. */
async function servesCrl(port: number): Promise<boolean> {
  const request = {
    host: '127.0.0.1',
    port,
    path: '/ca/crl',
    headers: { host: 'crl.test' },
    agent: false,
  };
  for (let turn = 0; turn < 2 * HOSTS.length; turn++) {
    const body = await once(get(request), 'response').then(([response]) => text(response), String);
    if (body !== 'the CRL') return false;
  }
  return true;
}

for (const [render, args] of PROGRAMS) {
  const title = `${render.name} serves a CRL under its own hostname while no node is ready, next to 600 idle clients`;
  if (spawnSync(render.name, ['-h']).error || process.getuid?.() !== 0) {
    skip(test, title, `this needs ${render.name} and root`);
    continue;
  }
  test(title, async () => {
    const [acme, plain] = (await freeStablePorts(2)) as [number, number];
    const settings = `listen_addr = "${HOSTS[0]}:${acme}"\nca_listen_addr = "${HOSTS[0]}:${plain}"
base_url = "http://ca.test:${acme}"\n[tls]\nenabled = false\n`;
    const read = readConfig(settings, 'akamu.toml');
    assert.ok(read.ok);
    const nodes = HOSTS.map((host, at) => unreadyNode(read.config, at > 0).listen(plain, host));
    const cwd = tempDir();
    // Keep off the machine's own log file and Caddy's admin port.
    const contained = render(layoutOf(read.config, HOSTS))
      .replace(/^http \{$/m, '$& access_log off;')
      .replace(/^\{$/m, '{\nadmin off');
    writeFileSync(join(cwd, 'config'), contained);
    const env = { PATH: process.env['PATH'], HOME: cwd };
    const child = spawn(render.name, [...args, join(cwd, 'config')], { cwd, env });
    const exited = once(child, 'exit');
    let output = '';
    child.stderr.on('data', (chunk) => {
      output += chunk;
    });
    try {
      // HAProxy takes nodes for ready until it has checked them.
      const isChecked = () =>
        render !== haproxy || output.includes("'crl' has no server available");
      await until(
        async () => isChecked() && servesCrl(plain),
        () => output,
      );
      const idle = Array.from({ length: 600 }, () =>
        connect(plain, '127.0.0.1').on('error', () => {}),
      );
      await Promise.all(idle.map((socket) => new Promise((sent) => socket.write('GET /', sent))));
      await until(
        () => servesCrl(plain),
        () => output,
      );
      for (const socket of idle) socket.destroy();
      assert.not.match(output, 'worker_connections are not enough');
    } finally {
      child.kill();
      await exited;
      for (const node of nodes) node.close();
    }
  });
}

test.run();
