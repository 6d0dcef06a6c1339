// `akamu service install` in a scratch root, with a recorder in place of useradd and the like.
// .ci/stages/pages runs the real programs, in mount namespaces.

import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { subsets } from '../../../core/testing/combinations.ts';
import { describeError } from '../../../io/operator-error.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { problemText } from '../../../io/problem-text.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unsyncedAfter } from '../../../io/testing/unsynced.ts';
import { freeStablePorts } from '../../../tools/rig/ports.ts';
import type { Context } from '../../cli/command.ts';
import { configAt, enter, filesIn, put } from '../../cli/testing/node-directory.ts';
import { renderErrors } from '../../config/error.ts';
import { SCHEMA } from '../../testing/config.ts';
import { installOn } from './service.ts';
import type { System } from './systemd/system.ts';

const TEMPLATE = readFileSync(new URL('../../../deploy/akamu.service', import.meta.url), 'utf8');
const DATA = {
  'data/akamu.db': 'records',
  'data/akamu.db-wal': 'latest records',
  'data/ca/key.pem': 'key',
  'data/ca/log-votes': 'votes',
  'data/ca/root-key.pem': 'root key',
};
const before = process.cwd();
let [root, listeners, port] = ['', '', 0];
let calls: string[] = [];

test.before.each(async () => {
  root = realpathSync(tempDir());
  const [acme, admin] = await freeStablePorts(2);
  port = admin!;
  listeners = `# Our CA.\nlisten_addr = "127.0.0.1:${acme}"\n[admin]\nlisten_addr = "127.0.0.1:${admin}"\n`;
  calls = [];
  enter(root, { ...packageAt('usr/lib/akamu'), 'usr/bin/node': 'node' });
  enter(join(root, 'home/me'), { 'akamu.toml': listeners, ...DATA });
});
test.after.each(() => process.chdir(before));

function packageAt(directory: string, dependencies: object = {}): Record<string, string> {
  return {
    [`${directory}/package.json`]: JSON.stringify({ dependencies }),
    [`${directory}/dist/server/main.js`]: 'main',
    [`${directory}/deploy/akamu.service`]: TEMPLATE,
  };
}

/** Returns the output or the error. Programs whose command line matches `failing` fail. */
async function install(
  how: Partial<System> & { failing?: RegExp; force?: true; config?: string } = {},
): Promise<string> {
  const run: System['run'] = (...words) => {
    const line = words.join(' ').replaceAll(root, '');
    calls.push(line);
    return (how.failing ?? /^getent/).test(line) ? 'it failed' : undefined;
  };
  const system = {
    root,
    node: `${root}/usr/bin/node`,
    package: `${root}/usr/lib/akamu`,
    run,
    ...how,
  };
  let output = '';
  const stderr = (text: string): void => {
    output += text;
  };
  const values = new Map<string, string | true>(how.force && [['force', true]]);
  if (how.config !== undefined) values.set('config', how.config);
  await installOn(system, values, {
    stderr,
    schema: async () => SCHEMA,
  } as Context).catch((error) => stderr(describeError(error)));
  return output.replaceAll(root, '');
}

function unit(): string {
  return readFileSync(`${root}/etc/systemd/system/akamu.service`, 'utf8').replaceAll(root, '');
}

test('the node moves to the service, with its write-ahead log and its votes', async () => {
  put({
    'akamu.toml': `${listeners}[attestation]\ntpm_roots = ["../tpm.pem"]\n`,
    '../tpm.pem': 'tpm',
  });
  assert.match(await install(), /next: systemctl enable --now akamu\n$/);
  const state = `${root}/var/lib/akamu`;
  const imported = `imported${root}/home/tpm.pem`;
  assert.equal(filesIn(state), { ...DATA, [imported]: 'tpm' });
  assert.equal(Object.keys(filesIn('..')), ['me/akamu.toml.installed', 'tpm.pem']);
  const file = `${root}/etc/akamu/akamu.toml`;
  const { database, ca, attestation } = configAt(file);
  assert.equal(
    [database.url, ca[0]!.rootKeyFile, attestation.tpmRoots],
    [`sqlite://${state}/data/akamu.db`, `${state}/data/ca/root-key.pem`, [`${state}/${imported}`]],
  );
  assert.ok(readFileSync(file, 'utf8').startsWith(listeners));
  const modes = [file, state, `${state}/data/ca/key.pem`].map(
    (path) => statSync(path).mode & 0o777,
  );
  assert.equal(modes, [0o640, 0o700, 0o600]);
  assert.match(
    calls.join('\n'),
    /^useradd --system .* akamu$[\s\S]*^chown -R -h akamu:akamu \/var\/lib\/akamu$/m,
  );
  assert.match(
    unit(),
    'ExecStart=/usr/bin/node --enable-source-maps --max-semi-space-size=4 /usr/lib/akamu/dist/server/main.js serve',
  );
});

test("the config file is that of --config, or else of this directory, or else the service's", async () => {
  const files = ['option.toml', 'akamu.toml', `${root}/etc/akamu/akamu.toml`];
  for (const present of subsets(files).slice(1)) {
    for (const file of files) rmSync(file, { force: true });
    // Each has its own mistake, so the error shows which one was read.
    for (const file of present) put({ [file]: `unknown_${files.indexOf(file)} = true` });
    const output = await install(present.includes('option.toml') ? { config: 'option.toml' } : {});
    assert.match(output, `unknown_${files.indexOf(present[0]!)}`);
  }
});

test('the originals and the old program are deleted only after the copies are synced', async () => {
  const old = `${root}/usr/local/lib/akamu/old`;
  put({ ...packageAt('checkout'), [old]: '' });
  const run: System['run'] = (program, ...args) => {
    const kept = [old, 'data/ca/key.pem'].filter(existsSync).length;
    if (program === 'sync') calls.push(`${args.join(' ').replace(root, '')} keeps ${kept}`);
    return undefined;
  };
  const unsynced = await unsyncedAfter(`${root}/etc`, () =>
    install({ package: `${root}/home/me/checkout`, run }),
  );
  assert.equal(calls, ['-f /usr/local/lib/akamu.new keeps 2', '-f /var/lib/akamu keeps 1']);
  assert.equal(unsynced, []);
});

test('a key in a certificate file stays behind, also if the installation is repeated', async () => {
  const [cert, key] = ['CERTIFICATE', 'PRIVATE KEY'].map((label) => toPem(label, Uint8Array.of(1)));
  const state = `${root}/var/lib/akamu`;
  put({
    'data/ca/cert.pem': cert! + key,
    'data/ca/root.pem': cert! + key,
    [`${state}/data/ca/cert.pem`]: cert!,
  });
  assert.match(await install(), 'copied only the certificates in /home/me/data/ca/root.pem');
  assert.equal(filesIn(state), { ...DATA, 'data/ca/cert.pem': cert, 'data/ca/root.pem': cert });
  assert.is(readFileSync('data/ca/root.pem', 'utf8'), cert! + key);
});

test("a key's password gets the usual name, and one among the data is reported", async () => {
  const setting = `${listeners}[ca]\nkey_password_file = "key-password"\n`;
  put({ 'akamu.toml': setting, 'key-password': 'secret' });
  assert.not.match(await install(), 'warning');
  const [state, password] = [`${root}/var/lib/akamu`, `${root}/etc/akamu-key-password`];
  assert.equal(filesIn(state), DATA);
  assert.is(configAt(`${root}/etc/akamu/akamu.toml`).ca[0]!.keyPasswordFile, password);
  assert.equal(
    [readFileSync(password, 'utf8'), statSync(password).mode & 0o777],
    ['secret', 0o640],
  );
  assert.ok(calls.includes('chown root:akamu /etc/akamu-key-password'));

  put({ [`${root}/etc/akamu/akamu.toml`]: setting, [`${state}/key-password`]: 'secret' });
  assert.match(await install(), /warning: .*copy\s\/var\/lib\/akamu\/key-password/s);
});

test('installing again keeps a linked config file, and a draft next to it', async () => {
  await install();
  const [file, target] = [`${root}/etc/akamu/akamu.toml`, `${root}/etc/managed.toml`];
  put({ [target]: listeners, [`${file}.new`]: 'draft' });
  rmSync(file);
  symlinkSync(target, file);
  await install();
  assert.is(realpathSync(file), target);
  assert.match(readFileSync(target, 'utf8'), '/var/lib/akamu/data/akamu.db');
  assert.is(readFileSync(`${file}.new`, 'utf8'), 'draft');
});

test('the evidence of a lost journal moves too', async () => {
  const stem = 'data/ca/journal-0123456789ab';
  const evidence = { [`${stem}.missing`]: '', [`${stem}.17.damaged`]: 'torn' };
  put(evidence);
  await install();
  assert.equal(filesIn(`${root}/var/lib/akamu`), { ...DATA, ...evidence });
});

test('next keys move too, and need not exist yet', async () => {
  const keys = JSON.stringify(['2.pem', '3.pem', `${root}/etc/4.pem`]);
  put({ 'akamu.toml': `${listeners}[[ca]]\nnext_key_files = ${keys}\n`, '2.pem': 'next' });
  assert.match(await install({ failing: /^getent|4\.pem/ }), 'next: systemctl enable');
  assert.equal(filesIn(`${root}/var/lib/akamu`), { ...DATA, '2.pem': 'next' });
  assert.not(existsSync('2.pem'));
});

test('a second run changes no file, and reloads systemd if it is running', async () => {
  await install();
  const enabled = `${root}/etc/systemd/system/multi-user.target.wants/akamu.service`;
  put({ [`${root}/run/systemd/system/x`]: '', [enabled]: '' });
  const files = filesIn(root);
  calls = [];
  assert.match(await install({ failing: /^useradd/ }), /next: systemctl restart akamu\n$/);
  assert.equal(filesIn(root), files);
  assert.is(calls.at(-1), 'systemctl daemon-reload');
});

test('a unit that an earlier installation wrote gets the current options', async () => {
  await install();
  const current = unit();
  const earlier = current.replace('size=4', 'size=16').replace(/.*MALLOC_ARENA_MAX.*\n/, '');
  assert.is.not(earlier, current);
  put({ [`${root}/etc/systemd/system/akamu.service`]: earlier });
  await install({ failing: /^useradd/ });
  assert.is(unit(), current);
});

test('a program in a home directory is copied with the versions of its dependencies', async () => {
  const manifest = (dependencies: object) => JSON.stringify({ dependencies });
  put({
    ...packageAt('node_modules/akamu', { a: '1', b: '2', absent: '1' }),
    'node_modules/akamu/dist/server/.compile-cache/code': '',
    'node_modules/akamu/node_modules/b/package.json': '{"version":2}',
    'node_modules/a/package.json': manifest({ b: '1' }),
    'node_modules/b/package.json': manifest({ a: '1' }),
    'node_modules/unrelated/package.json': '{}',
    'nvm/node': 'nvm',
  });
  const own = { node: `${root}/home/me/nvm/node`, package: `${root}/home/me/node_modules/akamu` };
  assert.match(await install({ ...own, failing: /--version/ }), 'install Node.js for all users');
  assert.equal(filesIn(`${root}/usr/local`), {});
  await install(own);
  const staged = '/usr/local/lib/akamu.new';
  const asOwner = `${staged}/bin/node ${staged}/dist/server/main.js --version`;
  assert.ok(calls.includes(asOwner), "the copy's owner must fill its compile cache");
  assert.equal(filesIn(`${root}/usr/local/lib`), {
    ...packageAt('akamu', { a: '1', b: '2', absent: '1' }),
    'akamu/bin/node': 'nvm',
    'akamu/node_modules/a/package.json': manifest({ b: '1' }),
    'akamu/node_modules/a/node_modules/b/package.json': manifest({ a: '1' }),
    'akamu/node_modules/b/package.json': '{"version":2}',
  });
  assert.match(unit(), 'ExecReload=/usr/local/lib/akamu/bin/node /usr/local/lib/akamu/dist/');
  assert.not.match(unit(), '/opt/akamu');
});

test('an installation from the earlier copy says that it is not an upgrade', async () => {
  put(packageAt('checkout'));
  assert.not.match(await install({ package: `${root}/home/me/checkout` }), 'note:');
  const output = await install({ package: `${root}/usr/local/lib/akamu` });
  assert.match(output, 'the copy in /usr/local/lib/akamu; to upgrade');
});

test('a copy that the unit no longer uses is reported, and kept', async () => {
  assert.not.match(await install(), 'note:');
  const copy = `${root}/usr/local/lib/akamu`;
  put({ ...packageAt(copy), ...packageAt(`${copy}-next`), [`${copy}/bin/node`]: 'node' });
  assert.not.match(await install({ node: `${copy}/bin/node` }), 'note:');
  assert.match(await install({ package: `${copy}-next` }), 'no longer uses /usr/local/lib/akamu;');
  assert.ok(existsSync(`${copy}/dist/server/main.js`));
});

test("the guide's link stays, unless the nightly backup would not find the service's Node.js", async () => {
  const [directory, command] = [`${root}/opt/akamu`, `${root}/usr/local/bin/akamu`];
  put({ ...packageAt(directory), [`${root}/opt/node`]: 'node', [command]: '' });
  rmSync(command);
  symlinkSync(`${directory}/dist/server/main.js`, command);
  assert.not.match(await install({ package: directory }), 'bin/akamu');
  await install({ package: directory, node: `${root}/opt/node` });
  assert.match(readFileSync(command, 'utf8'), `exec ${root}/opt/node ${directory}/dist/`);
  assert.is(readFileSync(`${directory}/dist/server/main.js`, 'utf8'), 'main');
});

test('a path with special characters stays one word in the unit', async () => {
  put(packageAt(`${root}/opt/a $b 5%`));
  await install({ package: `${root}/opt/a $b 5%` });
  assert.match(unit(), ' "/opt/a $$b 5%%/dist/server/main.js" serve');
});

test('files with absolute paths stay, if the service can use them', async () => {
  const key = `${root}/srv/ca/key.pem`;
  const settings = `[[ca]]\nkey_file = "${key}"\n[server]\naudit_log_file = "${root}/var/log/akamu/audit"\n`;
  put({ 'akamu.toml': listeners + settings, [key]: 'key' });
  const refusal = await install({ failing: /test -r \/srv/ });
  assert.match(refusal, 'akamu cannot:\n  read /srv/ca/key.pem\n');
  assert.not.match(refusal, 'again', 'a restore must be able to name the command to repeat');
  await install();
  assert.is(configAt(`${root}/etc/akamu/akamu.toml`).ca[0]!.keyFile, key);
  assert.equal(unit().match(/^ReadWritePaths=.*/gm), ['ReadWritePaths=/var/log/akamu']);
  assert.ok(calls.includes('chown akamu:akamu /var/log/akamu'));
});

test("the unit waits for the journal's volume at boot, but neither requires nor names it", async () => {
  put({ 'akamu.toml': `${listeners}[server]\njournal_dir = "${root}/mnt/my-disk/akamu"\n` });
  assert.match(await install({ failing: /test -w \/mnt/ }), 'write to /mnt/my-disk/akamu\n');
  await install();
  assert.equal(unit().match(/^(?:ReadWritePaths|Requires).*/gm), ['ReadWritePaths=-/mnt']);
  assert.match(unit(), /^After=.*-mnt-my\\x2ddisk\.mount /m);
});

test('a journal among other files makes only its own directory writable', async () => {
  put({ 'akamu.toml': `${listeners}[server]\njournal_dir = "${root}/var/journal"\n` });
  await install();
  assert.equal(unit().match(/^ReadWritePaths=.*/gm), ['ReadWritePaths=-/var/journal']);
});

test('the files go to the user and group of a drop-in', async () => {
  put({ [`${root}/etc/systemd/system/akamu.service.d/user.conf`]: 'User=pki\nGroup=keys' });
  assert.match(await install({ failing: /^id pki/ }), 'the user pki, which does not exist');
  await install();
  assert.ok(calls.includes('chown -R -h pki:keys /var/lib/akamu'));
  assert.ok(calls.includes('chown root:keys /etc/akamu/akamu.toml'));
  assert.not.match(calls.join('\n'), 'runuser -u akamu');
});

test('another installation is never overwritten', async () => {
  for (const [path, message, force] of [
    ['etc/akamu/akamu.toml', 'already exists, and akamu.toml would replace it', true],
    ['var/lib/akamu/data/ca/key.pem', 'belongs to another installation', true],
    ['var/lib/akamu/data/ca/cert.pem', 'belongs to another installation', true],
    ['etc/systemd/system/akamu.service', 'use --force to replace it', undefined],
  ] as const) {
    put({ [join(root, path)]: 'theirs' });
    const files = filesIn(root);
    assert.match(await install(force && { force }), message);
    assert.equal([filesIn(root), calls], [files, []]);
    if (force) rmSync(join(root, path));
  }
  await install({ force: true });
  assert.match(unit(), 'User=akamu');
});

test('an SQLite database that only a secret names is not left behind', async () => {
  put({ 'akamu.toml': `${listeners}[database]\nurl = { file = "url" }\n`, url: 'sqlite://my.db' });
  assert.match(await install(), 'write it directly in akamu.toml');
});

test('a running node is not moved', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  assert.match(await install().finally(() => server.close()), 'stop it first');
  assert.equal(calls, []);
});

test('if the service would not start, the node stays where it is', async () => {
  const files = filesIn(root);
  assert.match(await install({ failing: /config check/ }), 'would not start:\nit failed');
  assert.equal(filesIn(root), files);
  assert.ok(existsSync('data/akamu.db'));
});

test('the errors from config check fit a terminal, and their excerpts stay intact', async () => {
  const error = {
    line: 4,
    column: 12,
    message: 'the key does not match the certificate, so this CA cannot sign anything',
    excerpt: ['key_file = "key.pem"', '           ^^^^^^^^^'],
    fix: 'restore the key that belongs to this certificate, or list the backups with: akamu backup list',
  };
  const run: System['run'] = (...words) =>
    words.includes('--start-only') ? renderErrors([{ ...error, file: words.at(-1)! }]) : undefined;
  const output = await install({ run });
  const problem = output.slice(output.indexOf('the service would not start'));
  assert.equal(problemText({ severity: 'error', problem }, 80).split('\n'), [
    'error: the service would not start:',
    '  /etc/akamu/akamu.toml:4:12: error: the key does not match the certificate,',
    '    so this CA cannot sign anything',
    '  4 | key_file = "key.pem"',
    '    |            ^^^^^^^^^',
    '  fix: restore the key that belongs to this certificate, or list the backups',
    '    with:',
    '    akamu backup list',
    '',
  ]);
});

test('a failed installation keeps a password that was in place before', async () => {
  const password = `${root}/etc/akamu-key-password`;
  put({
    'akamu.toml': `${listeners}[ca]\nkey_password_file = "key-password"\n`,
    [password]: 'secret',
  });
  symlinkSync(password, 'key-password');
  assert.match(await install({ failing: /config check/ }), 'would not start');
  assert.is(readFileSync('key-password', 'utf8'), 'secret');
});

test('data that is already in place, behind a link, is not deleted as the original', async () => {
  const state = `${root}/var/lib/akamu`;
  mkdirSync(state, { recursive: true });
  renameSync('data', `${state}/data`);
  symlinkSync(`${state}/data`, 'data');
  put({ 'akamu.toml': `${listeners}[ca]\nkey_password_file = "data/pw"\n`, 'data/pw': 'secret' });
  assert.match(await install(), /copy\s\/var\/lib\/akamu\/data\/pw.*next: systemctl/s);
  assert.equal(filesIn(state), { ...DATA, 'data/pw': 'secret' });
});

test('a linked database moves with the write-ahead log of its target', async () => {
  for (const name of ['akamu.db', 'akamu.db-wal']) renameSync(`data/${name}`, `${root}/${name}`);
  symlinkSync(`${root}/akamu.db`, 'data/akamu.db');
  await install();
  assert.equal(filesIn(`${root}/var/lib/akamu`), DATA);
  assert.not.ok(existsSync(`${root}/akamu.db`));
});

test('the installed config file is not retired under another name', async () => {
  await install();
  renameSync(`${root}/etc/akamu`, `${root}/conf`);
  symlinkSync(`${root}/conf`, `${root}/etc/akamu`);
  process.chdir(`${root}/conf`);
  assert.match(await install(), 'wrote /etc/akamu/akamu.toml');
  assert.equal(Object.keys(filesIn('.')), ['akamu.toml']);
});

function ca(id: string, passwordFile: string): string {
  return `[[ca]]\nid = "${id}"\nis_default = ${id === 'a'}\nkey_file = "${id}.key"\ncert_file = "${id}.crt"\nkey_password_file = "${passwordFile}"\n`;
}

function installedPasswords(): readonly string[] {
  const { ca } = configAt(`${root}/etc/akamu/akamu.toml`);
  return ca.map(
    ({ keyPasswordFile: file = '' }) => `${file.replace(root, '')} ${readFileSync(file, 'utf8')}`,
  );
}

test('CAs share the usual password file only if they have the same password', async () => {
  const sections = ca('a', 'a.pw') + ca('b', 'b.pw') + ca('c', 'c.pw');
  put({ 'akamu.toml': listeners + sections, 'a.pw': '1', 'b.pw': '2', 'c.pw': '1' });
  await install();
  const usual = '/etc/akamu-key-password 1';
  assert.equal(installedPasswords(), [usual, '/etc/akamu/b.pw 2', usual]);
});

test('a different password under the usual name is never overwritten', async () => {
  const usual = `${root}/etc/akamu-key-password`;
  put({ 'akamu.toml': listeners + ca('a', 'a.pw'), 'a.pw': 'ours', [usual]: 'theirs' });
  await install();
  assert.equal(
    [installedPasswords(), readFileSync(usual, 'utf8')],
    [['/etc/akamu/a.pw ours'], 'theirs'],
  );
});

test('the service is given a copied password, and one that 0.9 installed keeps its name', async () => {
  for (const file of ['/etc/akamu-key-password', '/etc/akamu/data-files-3-akamu-key-password']) {
    for (const mode of [0o600, 0o640, 0o660]) {
      const config = `${root}/etc/akamu/akamu.toml`;
      put({ [config]: listeners + ca('a', root + file), [root + file]: 'secret' });
      chmodSync(root + file, mode);
      enter(root);
      calls = [];
      const failing = {
        test: (line) => line.endsWith(`-r ${file}`) && !calls.includes(`chown root:akamu ${file}`),
      } as RegExp;
      assert.match(await install({ failing }), /let the group akamu read.*then: systemctl/s);
      assert.equal(
        [installedPasswords(), statSync(root + file).mode & 0o777],
        [[`${file} secret`], 0o640],
      );
    }
  }
});

test('an installation can be repeated from the same file', async () => {
  const state = `${root}/var/lib/akamu`;
  const text = `${listeners}[[ca]]\nkey_file = "${state}/key.pem"\ncert_file = "${state}/cert.pem"\n`;
  rmSync('data', { recursive: true });
  put({
    'akamu.toml': `${text}[database]\nurl = "sqlite://${state}/db"\n`,
    [`${state}/cert.pem`]: '',
  });
  await install();
  renameSync('akamu.toml.installed', 'akamu.toml');
  assert.match(await install(), 'next: systemctl');
});

test('a config file that cannot be edited in place is kept beside the installed one', async () => {
  const file = `${root}/etc/akamu/akamu.toml`;
  const text = `database = { max_connections = 1 } # Ask Jane.\n${listeners}`;
  for (const path of ['akamu.toml', file]) {
    put({ [path]: text });
    assert.match(await install(), 'kept as /etc/akamu/akamu.toml.old\n');
    assert.is(readFileSync(`${file}.old`, 'utf8'), text);
    rmSync(`${file}.old`);
  }
});

test("the backup job needs the database's variable too, but no other", async () => {
  put({ 'akamu.toml': `${listeners}[server]\neab_keys = { a = { env = "KEY" } }\n` });
  assert.not.match(await install(), 'akamu-backup');
  put({ [`${root}/etc/akamu/akamu.toml`]: `${listeners}[database]\nurl = { env = "URL" }\n` });
  assert.match(await install(), /set URL .*\n.*systemctl edit akamu-backup/);
});

test('two files cannot get the same destination', async () => {
  put({ [`${root}/etc/akamu-key-password`]: '0' });
  put({ 'akamu.toml': listeners + ca('a', 'a/pw') + ca('b', 'a-pw'), 'a/pw': '1', 'a-pw': '2' });
  assert.match(await install(), 'would both become /etc/akamu/a-pw');
});

test('a move by hand that is half done does not lead to a new CA', async () => {
  const [config, data] = [`${root}/etc/akamu/akamu.toml`, `${root}/var/lib/akamu/data`];
  for (const path of [config, data]) mkdirSync(dirname(path), { recursive: true });
  renameSync('akamu.toml', config);
  assert.match(await install(), /would start without \/home\/me\/data/);
  renameSync(config, 'akamu.toml');
  renameSync('data', data);
  assert.match(await install(), 'move the config file to /etc/akamu/akamu.toml');
  renameSync('akamu.toml', config);
  assert.match(await install(), 'next: systemctl enable');
});

test('a linked root key stays offline, and a draft at the destination stays too', async () => {
  const state = `${root}/var/lib/akamu`;
  renameSync('data/ca/root-key.pem', `${root}/safe.pem`);
  symlinkSync(`${root}/safe.pem`, 'data/ca/root-key.pem');
  put({ [`${state}/data/ca/key.pem.new`]: 'draft' });
  await install();
  assert.equal(filesIn(`${state}/data/ca`), {
    'key.pem': 'key',
    'key.pem.new': 'draft',
    'log-votes': 'votes',
  });
});

test.run();
