// Which commands go on if the config file has a typo.

import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { type CommandRun, runCommand } from './testing/command.ts';

const directory = tempDir();
const socket = join(directory, 'admin.sock');
const file = join(directory, 'akamu.toml');
const out = join(directory, 'out');
writeFileSync(
  file,
  `[admin]\nlisten_addr = "unix:${socket}"\n[server]\nvalidation_netwroks = []\n`,
);

function akamu(line: string): Promise<CommandRun> {
  return runCommand([...line.split(' '), '--config', file]);
}

test('a command that only calls the node warns once on stderr, and calls it', async () => {
  const body = { serial: 'ab', names: [], reason: 0, revokedMs: 0, changed: false };
  const server = createServer((_, reply) => reply.end(JSON.stringify(body)));
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  try {
    for (const line of ['cert revoke ab', 'ready', 'node identity']) {
      const { code, out, err } = await akamu(`${line} --json`);
      assert.is(code, 0, err);
      assert.ok(JSON.parse(out));
      assert.is(err.match(/akamu\.toml:4:1: warning: unknown key/g)?.length, 1, err);
    }
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
});

test('a command that acts on the settings refuses', async () => {
  for (const line of [
    'serve',
    'config check',
    'reload',
    `backup ${out}`,
    'cluster mark',
    'cluster balancer nginx',
    'ca renew',
    'ca encrypt',
    'log create',
    // The node is down, so it would open the database.
    'node identity',
  ]) {
    const { code, err } = await akamu(line);
    assert.is(code, 1, line);
    assert.match(err, 'error: unknown key "validation_netwroks"', line);
  }
});

test.run();
