// An error in the config file stops a command.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { runExpecting } from './testing/command.ts';

test('a typo in the config file stops a command, which shows the line', async () => {
  const directory = tempDir();
  const file = join(directory, 'akamu.toml');
  const admin = `[admin]\nlisten_addr = "unix:${join(directory, 'admin.sock')}"\n`;
  writeFileSync(file, `${admin}[server]\nvalidation_netwroks = []\n`);
  for (const line of [
    'cert revoke ab',
    'ready',
    'node identity',
    'serve',
    'config check',
    'reload',
    `backup ${join(directory, 'out')}`,
    'cluster mark',
    'cluster balancer nginx',
    'ca renew',
    'ca encrypt',
    'log create',
  ]) {
    const { err } = await runExpecting(1, [...line.split(' '), '--config', file]);
    assert.match(err, 'akamu.toml:4:1: error: unknown key "validation_netwroks"', line);
    assert.match(err, 'validation_netwroks = []', line);
  }
});

test.run();
