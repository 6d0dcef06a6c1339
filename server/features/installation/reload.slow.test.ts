// `akamu reload` against a real server, which it finds through their shared config file.

import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { ENTRY_POINT } from '../../../tools/rig/akamu-process.ts';
import { until } from '../../../tools/rig/until.ts';
import { type CommandRun, runCommand } from '../../cli/testing/command.ts';
import { createCasIn } from '../../cli/testing/node-directory.ts';

const home = process.cwd();
const directory = tempDir();
let file = '';
let child: ChildProcess;
let log = '';

/** Writes the configuration of the server; `rest` is what operators change. */
function write(rest: string, name: string = file): void {
  const socket = join(directory, 'admin.sock');
  const text = `listen_addr = "127.0.0.1:0"\nbase_url = "http://localhost"\n[tls]\nenabled = false
[admin]\nlisten_addr = "unix:${socket}"\n${rest}`;
  writeFileSync(name, text);
}

const reload = (...args: string[]): Promise<CommandRun> => {
  return runCommand(['--config', file, 'reload', ...args]);
};

test.before(async () => {
  file = join(directory, 'akamu.toml');
  write('');
  // The commands run in this process, and must find the cluster secret under data/.
  process.chdir(directory);
  createCasIn(directory);
  child = spawn(process.execPath, [ENTRY_POINT, 'serve', '-c', file], {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  child.stderr!.on('data', (chunk: Buffer) => {
    log += chunk.toString();
  });
  await until(
    () => log.includes('node: listening'),
    () => log,
  );
});
test.after(async () => {
  const exited = new Promise((resolve) => child.once('exit', resolve));
  child.kill('SIGKILL');
  await exited;
  process.chdir(home);
});

test('an unchanged file changes nothing, and reload says so', async () => {
  const out = `loaded   ${file}\napplied  no changes\n`;
  assert.equal(await reload(), { code: 0, out, err: '' });
});

test('the server rereads secret files without revealing their contents', async () => {
  const secret = join(directory, 'webhook');
  write(`[notices]\nwebhook_url = { file = "webhook" }\n`);
  for (const path of ['hunter2', 'hunter2b']) {
    writeFileSync(secret, `http://127.0.0.1:1/${path}\n`);
    const { changed, needRestart } = JSON.parse((await reload('--json')).out);
    assert.equal(changed, { 'notices.webhook_url': 'http://127.0.0.1:1/[redacted]' });
    assert.equal(needRestart, []);
  }
  rmSync(secret);
  const refused = await reload();
  assert.is(refused.code, 1);
  assert.match(refused.err, 'webhook_url comes from the file "webhook": no such file');
  assert.not.match(log, 'hunter2');
  write('');
  assert.is((await reload()).code, 0);
});

test('reload lists what was applied and what needs a restart', async () => {
  write('[log]\nlevel = "debug"\nformat = "json"\n[server]\nwebsite_url = "https://ca.example"\n');
  const { code, out } = await reload();
  assert.is(code, 0);
  assert.is(
    out,
    `loaded           ${file}
applied          server.website_url = "https://ca.example"
applied          log.level = "debug"
needs a restart  log.format
`,
  );
  const again = JSON.parse((await reload('--json')).out);
  assert.equal(again, { ok: true, file, changed: {}, needRestart: ['log.format'] });
  write('');
  assert.match((await reload()).out, 'applied  server.website_url: reset to default\n');
});

test('a deleted restriction survives repeated reloads and SIGHUP, until the file lifts it', async () => {
  write('[policy]\norders_per_account = 5\n');
  assert.is((await reload()).code, 0);
  write('[policy]\n');
  const logged = log.length;
  child.kill('SIGHUP');
  await until(
    () => log.includes('would lift a restriction', logged),
    () => log,
  );
  for (const { code, err } of [await reload(), await reload()]) {
    assert.is(code, 1);
    assert.match(err, 'orders_per_account = false in [policy]');
  }
  write('[policy]\norders_per_account = false\n');
  assert.match((await reload()).out, 'policy.orders_per_account: reset to default');
  write('');
  assert.is((await reload()).code, 0);
});

test('seemingly inconsistent settings are applied with a warning', async () => {
  allowWarnings('all private addresses are allowed');
  const networks = 'validation_networks = ["10.0.0.0/8"]';
  write(`[server]\n${networks}\nhttp_validation_allow_private_ips = true\n`);
  const { code, out, err } = await reload();
  assert.is(code, 0);
  assert.match(err, /:9:\d+: warning: /);
  assert.match(out, 'applied  server.http_validation_allow_private_ips = true\n');
  write(`[server]\n${networks}\nhttp_validation_allow_private_ips = false\n`);
  assert.is((await reload()).err, '');
});

test('a config error changes nothing, and the server is not even contacted', async () => {
  const before = log;
  write('[log]\nlevel = "loud"\n');
  const { code, out, err } = await reload();
  assert.equal([code, out], [1, '']);
  assert.match(err, `${file}:8:9: error: `);
  assert.match(err, /\nakamu reload: error: reload failed; the server keeps its current config\n$/);
  const { ok, mistakes } = JSON.parse((await reload('--json')).out);
  assert.equal([ok, mistakes[0].line], [false, 8]);
  assert.is(log, before);
});

test('an error that only the server sees is reported with its position, but no excerpt', async () => {
  write('[log]\nlevel = "loud"\n');
  const other = join(directory, 'other.toml');
  write('', other);
  const { code, out, err } = await runCommand(['reload', '-c', other]);
  assert.equal([code, out], [1, '']);
  assert.match(err, `${file}:8:9: error: `);
  assert.not.match(err, 'level =');
  assert.match(err, /\nakamu reload: error: reload failed/);
  await until(
    () => log.includes('reload failed; keeping the previous configuration'),
    () => log,
  );
  assert.match(readFileSync(file, 'utf8'), 'loud');
});

test("a truncated file does not lift the server's restrictions", async () => {
  write('[server]\nexternal_account_required = true\n');
  assert.is((await reload()).code, 0);
  write('[server]\n');
  const { code, err } = await reload();
  assert.is(code, 1);
  assert.match(err, `${file}:7:2: error: new accounts would no longer need an EAB key`);
  assert.match(err, /restore external_account_required, or confirm the change/);
  writeFileSync(file, '');
  // No server is contacted, because its address was in the file.
  assert.match((await reload()).err, `${file}: error: the file has no settings; `);
  write('[server]\nexternal_account_required = false\n');
  assert.match((await reload()).out, 'applied  server.external_account_required = false');
});

test('a server that is not running is reported with the fix', async () => {
  const other = join(directory, 'other.toml');
  writeFileSync(other, `[admin]\nlisten_addr = "unix:${join(directory, 'none.sock')}"\n`);
  const { code, err } = await runCommand(['reload', '-c', other]);
  assert.is(code, 1);
  assert.match(err, /^akamu reload: error: no server is listening on .* akamu serve --config/);
});

test.run();
