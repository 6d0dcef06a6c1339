import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freeStablePort } from '../rig/ports.ts';
import { portMapArguments } from './port-map.ts';

test('a process listens and connects on the real port, and sees the one that it named', async () => {
  const named = await freeStablePort();
  const real = await freeStablePort();
  const script = `
    const server = http.createServer(({ socket }, response) => response.end(' ' + socket.localPort));
    server.listen({ host: '127.0.0.1', port: ${named} }, async () => {
      const url = 'http://127.0.0.1:${named}';
      const fetched = await (await fetch(url)).text();
      const requested = await (await new Promise((resolve) => http.get(url, resolve))).toArray();
      console.log(server.address().port + fetched + requested);
      server.close().closeAllConnections();
    });`;
  const args = [...portMapArguments(new Map([[named, real]])), '--eval', script];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  assert.is(stdout, `${named} ${real} ${real}\n`);
});

test.run();
