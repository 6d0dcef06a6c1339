// Which node a command finds, with a service in a scratch root. .ci/pages uses a real installation.

import { realpathSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { type Invocation, operatorPath } from '../../cli/command.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { enter, put } from '../../cli/testing/node-directory.ts';
import { findNode } from './find-node.ts';
import { thisSystem } from './systemd/system.ts';

const before = process.cwd();
let root = '';
let config = '';
let state = '';
let stderr = '';

test.before.each(() => {
  root = realpathSync(tempDir());
  config = `${root}/etc/akamu/akamu.toml`;
  state = `${root}/var/lib/akamu`;
  enter(root, {
    [config]: '',
    [`${state}/data/akamu.db`]: 'records',
    'etc/systemd/system/akamu.service': `WorkingDirectory=${state}\nExecStart=akamu serve -c ${config}`,
  });
  enter(`${root}/home`, {});
});
test.after.each(() => process.chdir(before));

/** What the command would run with; undefined if it does not look for a node. */
async function find(line: string): Promise<Invocation | undefined> {
  let found: Invocation | undefined;
  const { err } = await runCommand(line.split(' '), {
    findNode: async (given) => {
      found = await findNode(given, { ...thisSystem(), root });
      throw new Error('stopped before the command runs');
    },
  });
  stderr = err;
  return found;
}

async function foundConfig(): Promise<unknown> {
  return (await find('reload'))!.values.get('config');
}

test("the service's database is no trial, even if its config is broken", async () => {
  put({ [config]: 'not TOML' });
  process.chdir(state);
  assert.is(await foundConfig(), config);
});

test("the service's database is no trial outside its directory either", async () => {
  put({ [config]: `database.url = "sqlite://${root}/home/data/akamu.db"`, 'data/akamu.db': '' });
  assert.is(await foundConfig(), config);
});

test("a former mount point in a container's volume does not hide the config file", async () => {
  enter(state, { 'akamu.toml': '' });
  assert.is(await foundConfig(), config);
  put({ 'akamu.toml': '[server]' });
  assert.is(await foundConfig(), undefined, 'a file with settings must take precedence');
});

for (const file of ['akamu.toml', 'data/akamu.db']) {
  test(`another node's ${file} takes precedence over the service`, async () => {
    put({ [file]: '' });
    assert.is(await foundConfig(), undefined);
    assert.is(process.cwd(), `${root}/home`);
  });
}

test('a config file in another directory leads to the CA beside it, except for a restore', async () => {
  put({
    'other/akamu.toml': '[ca]\ncert_file = "ca.pem"\nkey_file = "ca.key"',
    'other/ca.pem': '',
  });
  await find('restore a.db --config other/akamu.toml');
  assert.is(process.cwd(), `${root}/home`);
  const { values } = (await find('backup a.db --config other/akamu.toml'))!;
  assert.is(process.cwd(), `${root}/home/other`);
  assert.equal(
    [values.get('FILE'), values.get('config')],
    [`${root}/home/a.db`, `${root}/home/other/akamu.toml`],
  );
});

test('a CA in the working directory takes precedence over one beside the config file, with a warning', async () => {
  put({
    'other/akamu.toml': '[ca]\ncert_file = "ca.pem"\nkey_file = "ca.key"',
    'other/ca.pem': '',
    'ca.pem': '',
  });
  await find('status --config other/akamu.toml');
  assert.is(process.cwd(), `${root}/home`);
  assert.match(stderr, 'warning: relative paths in other/akamu.toml lead to the CA in the current');
});

test('serve does not look for the service', async () => {
  assert.is(await find('serve'), undefined);
});

test("paths in the config start in the service's directory, and arguments in the shell's", async () => {
  const line = 'ca import new.crt -c ../etc/akamu/akamu.toml --ca lab --chain - --key pkcs11:id=1';
  const { values, context } = (await find(line))!;
  assert.is(process.cwd(), state);
  assert.equal(Object.fromEntries(values), {
    FILE: `${root}/home/new.crt`,
    config,
    ca: 'lab',
    chain: '-',
    key: 'pkcs11:id=1',
  });
  assert.is(operatorPath(context, 'akamu.invite'), `${root}/home/akamu.invite`);
});

test.run();
