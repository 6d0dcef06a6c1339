// Which node a command finds, with a service in a scratch root. .ci/stages/pages uses a real installation.

import { realpathSync, rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { subsets } from '../../../core/testing/combinations.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { type Invocation, operatorPath } from '../../cli/command.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { enter, put } from '../../cli/testing/node-directory.ts';
import { findNode, logTrial } from './find-node.ts';
import { thisSystem } from './systemd/system.ts';

allowWarnings('using the trial data');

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

test('a command that passes over the service for a trial warns, unless it calls a URL', async () => {
  put({ 'data/akamu.db': '' });
  const warning = `warning: using the trial data in ${root}/home/data, and not the installed service`;
  for (const line of ['status', 'backup a.db', 'backup a.db --server http://localhost:1']) {
    await find(line);
    assert.match(stderr, warning);
    assert.match(stderr, `--config ${config}`);
  }
  await find('status --server http://localhost:1');
  assert.not.match(stderr, 'trial');
});

test("a user who cannot see the service's config file learns of the service too", async () => {
  rmSync(config);
  assert.ok((await find('status'))!.context.isService);
  put({ 'data/akamu.db': '' });
  assert.not((await find('status'))!.context.isService);
  assert.match(stderr, 'and not the installed service');
});

test('without a service, a trial gets one line, and any other node none', async () => {
  const linesBeforeError = async () => {
    process.chdir(`${root}/home`);
    await find('status');
    return stderr.split('akamu status: error')[0]!.split('\n').slice(0, -1);
  };
  assert.equal(await linesBeforeError(), []);
  rmSync(`${root}/etc`, { recursive: true });
  assert.equal(await linesBeforeError(), []);
  put({ 'data/akamu.db': '' });
  assert.equal(await linesBeforeError(), [`using the trial data in ${root}/home/data`]);
  put({ 'akamu.toml': '' });
  assert.equal(await linesBeforeError(), []);
});

test('serve says that it runs a trial, and warns if a service is installed', () => {
  const lines: string[] = [];
  const logAs = (level: string) => (_: string, message: string) =>
    lines.push(`${level} ${message}`);
  const log = { info: logAs('info'), warn: logAs('warn') };
  logTrial(log, { ...thisSystem(), root });
  rmSync(`${root}/etc`, { recursive: true });
  logTrial(log, { ...thisSystem(), root });
  assert.match(lines.join('|'), /^warn .*trial.*\|info .*trial/);
});

test("the service is recognized, also in its config file's directory", async () => {
  for (const directory of [`${root}/home`, `${root}/etc/akamu`]) {
    process.chdir(directory);
    assert.ok((await find('status'))!.context.isService);
    assert.is(process.cwd(), state);
  }
  enter(`${root}/home`, { 'akamu.toml': '' });
  assert.not((await find('status'))!.context.isService);
});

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
  allowWarnings('relative paths');
  put({
    'other/akamu.toml': '[ca]\ncert_file = "ca.pem"\nkey_file = "ca.key"',
    'other/ca.pem': '',
    'ca.pem': '',
  });
  await find('status --config other/akamu.toml');
  assert.is(process.cwd(), `${root}/home`);
  assert.match(stderr, 'warning: relative paths in other/akamu.toml lead to the CA in the current');
});

test("the config file is that of --config, or else of this directory, or else the service's", async () => {
  put({ 'option.toml': '' });
  for (const sources of subsets(['option.toml', 'akamu.toml'])) {
    enter(`${root}/home`);
    rmSync('akamu.toml', { force: true });
    if (sources.includes('akamu.toml')) put({ 'akamu.toml': '' });
    const line = sources.includes('option.toml') ? 'reload --config option.toml' : 'reload';
    const found = (await find(line))!.values.get('config') ?? 'akamu.toml';
    assert.is(found, sources[0] ?? config, `with ${sources}`);
  }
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
