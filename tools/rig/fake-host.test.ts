// A process on a fake host sees its host name, and cannot connect to its blocked ports.

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { FakeHost } from './fake-host.ts';

const SCRIPT = `
  import { get } from 'node:http';
  import { hostname } from 'node:os';
  get(process.argv[1], { agent: false })
    .on('response', (response) => console.log(hostname(), String(response.resume().statusCode)))
    .on('error', ({ code }) => console.log(hostname(), code));
`;

test('each process gets the current host name and firewall', async () => {
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const host = new FakeHost(join(tempDir(), 'host.json'), 'first');
  const args = [
    ...host.nodeArguments,
    '--input-type=module',
    '-e',
    SCRIPT,
    `http://127.0.0.1:${port}`,
  ];
  const run = async () => (await promisify(execFile)(process.execPath, args)).stdout.trim();
  try {
    assert.is(await run(), 'first 200');
    host.configure({ hostname: 'second', blockedPorts: [port] });
    assert.is(await run(), 'second ENETUNREACH');
  } finally {
    server.close();
  }
});

test.run();
