// `akamu service install --now` in a scratch root, with a recorder in place of systemctl, and a server
// that only reports its readiness. .ci/stages/systemd runs the real ones.

import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
} from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CANNOT_ISSUE } from '../../../../core/admin/errors.ts';
import { describeError } from '../../../../io/operator-error.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { unsyncedAfter } from '../../../../io/testing/unsynced.ts';
import type { Context } from '../../../cli/command.ts';
import { enter, filesIn, put } from '../../../cli/testing/node-directory.ts';
import { degradedPage, type Page } from '../../../http/health.ts';
import { SCHEMA } from '../../../testing/config.ts';
import { installOn } from '../service.ts';
import type { System } from './system.ts';

const UNITS = ['akamu.service', 'akamu-backup.service', 'akamu-backup.timer'];
const SHIPPED = new Map(UNITS.map((name) => [name, readFileSync(`deploy/${name}`, 'utf8')]));
const JOB = 'etc/systemd/system/akamu-backup.service';
const TIMER = 'etc/systemd/system/akamu-backup.timer';
const PASSPHRASE = 'etc/akamu-backup-passphrase';
const EARLIER = 'var/backups/akamu/akamu-2020-01-01T000000Z.backup';
const LAST_BACKUP = 'var/lib/akamu/data/ca/last-backup';
const CERTIFICATE = 'var/lib/akamu/data/ca/cert.pem';
const ROOT_KEY = 'var/lib/akamu/data/ca/root-key.pem';

const before = process.cwd();
let root = '';
let server: Server;
let status = 200;
let page: Page | undefined;
let steps: string[] = [];

test.before.each(async () => {
  root = realpathSync(tempDir());
  [status, page] = [200, undefined];
  server = createServer((_, reply) => {
    steps.push('readyz');
    reply
      .writeHead(page?.status ?? status, Object.fromEntries(page?.headers ?? []))
      .end(page?.body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  enter(root, {
    ...Object.fromEntries([...SHIPPED].map(([name, text]) => [`opt/deploy/${name}`, text])),
    'opt/package.json': '{}',
    'run/systemd/system/.keep': '',
    'etc/akamu/akamu.toml': `[admin]\nlisten_addr = "127.0.0.1:${port}"\n`,
    [ROOT_KEY]: 'root key',
    [CERTIFICATE]: 'certificate',
  });
});
test.after.each(() => {
  mock.reset();
  server.close();
  process.chdir(before);
});

/** Programs whose command line matches `failing` fail. */
async function install({ failing = /^$/, failure = 'it failed', options = ['now'] } = {}) {
  steps = [];
  const run: System['run'] = (...words) => {
    if (words[0] === 'systemctl' && words[1] !== 'daemon-reload')
      steps.push(words.slice(1).join(' '));
    return failing.test(words.join(' ')) ? failure : undefined;
  };
  let output = '';
  const context = {
    stderr: (text: string) => {
      output += text;
    },
    schema: async () => SCHEMA,
    hostProof: async () => undefined,
  } as unknown as Context;
  const system = { root, node: `${root}/usr/bin/node`, package: `${root}/opt`, run };
  const values = new Map(options.map((name) => [name, true] as const));
  const error = await installOn(system, values, context).then(() => '', describeError);
  process.chdir(root);
  return { error, output: output.replaceAll(root, '') };
}

const read = (path: string) => readFileSync(path, 'utf8');

test('it starts the node, backs it up once it is ready, and ends with what to copy', async () => {
  const { error, output } = await install();
  assert.is(error, '');
  assert.equal(steps, [
    'enable akamu',
    'restart akamu',
    'readyz',
    'enable --now akamu-backup.timer',
    'start akamu-backup',
  ]);
  assert.equal([read(JOB), read(TIMER)], [SHIPPED.get(UNITS[1]!), SHIPPED.get(UNITS[2]!)]);
  assert.match(read(PASSPHRASE), /^\S{24,}\n$/);
  assert.equal(
    [JOB, PASSPHRASE, 'var/backups', 'var/backups/akamu'].map(
      (path) => statSync(path).mode & 0o777,
    ),
    [0o644, 0o600, 0o755, 0o700],
  );
  assert.match(output, 'the service is running and ready');
  assert.not.match(output, 'other users');
  assert.match(output, 'the backups contain the root key');
  assert.match(
    output,
    /off this host:\n +\/var\/backups\/akamu .*\n +\/etc\/akamu-backup-passphrase .*\n$/,
  );
});

test('the passphrase and the units survive a power cut', async () => {
  await install({ options: [] });
  assert.equal(await unsyncedAfter(`${root}/etc`, () => install()), []);
});

test('without --now, it starts nothing and sets up no backup', async () => {
  const { output } = await install({ options: [] });
  assert.equal([steps, [JOB, TIMER, PASSPHRASE, 'var/backups'].filter(existsSync)], [[], []]);
  assert.match(output, /next: systemctl enable --now akamu\n$/);
});

test('without systemd, it changes nothing', async () => {
  rmSync('run/systemd', { recursive: true });
  const files = filesIn('.');
  assert.match((await install()).error, 'systemd is not running');
  assert.equal(filesIn('.'), files);
});

test('a second run changes no file, and mentions the root key only while it is there', async () => {
  await install();
  rmSync(ROOT_KEY);
  const files = filesIn('.');
  const { error, output } = await install();
  assert.equal([error, filesIn('.')], ['', files]);
  assert.not.match(output, /root key|kept|new passphrase/);
});

test('an existing passphrase or unit stays, even with --force', async () => {
  const own = {
    [PASSPHRASE]: '',
    [JOB]: SHIPPED.get(UNITS[1]!)!.replace('KEEP=7', 'KEEP=30'),
    'usr/lib/systemd/system/akamu-backup.timer': '[Timer]\nOnCalendar=hourly\n',
  };
  put(own);
  const { output } = await install({ options: ['now', 'force'] });
  assert.equal(Object.keys(own).map(read), Object.values(own));
  assert.not.ok(existsSync(TIMER), "no unit may hide the operator's");
  assert.match(output, `kept /${JOB}`);
});

test('a link to a passphrase on a missing volume stays', async () => {
  symlinkSync(`${root}/passphrase`, PASSPHRASE);
  await install();
  assert.not.ok(existsSync(PASSPHRASE));
});

test("it names the paths of the operator's own job, and creates none", async () => {
  put({
    [`${JOB}.d/own.conf`]:
      'WorkingDirectory=/mnt/share\nExecStart=\nExecStart=akamu backup a --ca-files=/etc/secret',
  });
  assert.match((await install()).output, /host:\n +\/mnt\/share .*\n +\/etc\/secret .*\n$/);
  assert.equal([PASSPHRASE, 'var/backups', 'mnt'].filter(existsSync), []);
});

test('it warns if earlier backups have lost their passphrase', async () => {
  put({ [EARLIER]: '' });
  assert.match((await install()).output, 'the earlier backups still need their own passphrase');
});

test('repeated runs do not push out the backups of earlier days', async () => {
  mock.timers.enable({ apis: ['Date'], now: Date.UTC(2021, 0, 1, 12) });
  const today = 'var/backups/akamu/akamu-2021-01-01T000000Z.backup';
  const files = [EARLIER, today, LAST_BACKUP, PASSPHRASE];
  const backsUpWithout = async (missing?: string) => {
    put(Object.fromEntries(files.map((file) => [file, ''])));
    if (missing) rmSync(missing);
    assert.is((await install()).error, '');
    return steps.includes('start akamu-backup');
  };
  assert.not(await backsUpWithout());
  for (const file of files)
    assert.ok(await backsUpWithout(file), `a backup must run without ${file}`);
});

test('a backup that a condition has skipped is an error', async () => {
  put({ [`${JOB}.d/own.conf`]: '[Unit]\nConditionPathIsMountPoint=/mnt/share' });
  assert.match((await install()).error, 'systemd has skipped its backup');
  put({ [LAST_BACKUP]: '' });
  utimesSync(LAST_BACKUP, new Date('2100-01-01'), new Date('2100-01-01'));
  assert.is((await install()).error, '');
});

test('the wait has a limit, after which the node gets its timer but no backup', async () => {
  let nowMs = 0;
  mock.method(performance, 'now', () => (nowMs += 100_000));
  status = 503;
  assert.match((await install()).error, 'the node is not ready, so no backup was made');
  assert.equal([steps.at(-1), existsSync(PASSPHRASE)], ['enable --now akamu-backup.timer', true]);
});

test('a node that is cut off is backed up, but is not called ready', async () => {
  page = degradedPage(CANNOT_ISSUE);
  const { error, output } = await install();
  assert.equal([error, steps.at(-1)], ['', 'start akamu-backup']);
  assert.match(output, 'the service is running\nwarning: this node cannot issue');
});

test('without a CA, nothing is started, and the output names the command that creates one', async () => {
  rmSync(CERTIFICATE);
  assert.match((await install({ options: [] })).output, /akamu ca create .*\nthen: systemctl/);
  assert.match((await install()).error, 'akamu ca create');
  assert.equal(steps, []);
});

test('it warns of a passphrase that other users can read', async () => {
  put({ [PASSPHRASE]: 'a long passphrase' });
  chmodSync(PASSPHRASE, 0o644);
  assert.match(
    (await install()).output,
    /other users can read.*chmod go= \/etc\/akamu-backup-pass/s,
  );
});

test('a start that takes longer than systemctl may wait is left to the readiness check', async () => {
  const { error } = await install({ failing: /restart/, failure: 'spawnSync systemctl ETIMEDOUT' });
  assert.equal([error, steps.at(-1)], ['', 'start akamu-backup']);
});

test('it names the key password, which no backup has', async () => {
  const config = 'etc/akamu/akamu.toml';
  put({
    'etc/akamu/password': 'a long password',
    [config]: `${read(config)}[[ca]]\nkey_password_file = "${root}/etc/akamu/password"\n`,
  });
  assert.match((await install()).output, /\n +\/etc\/akamu\/password .*\n$/);
});

test('a failed backup is an error, and leaves the node and the timer running', async () => {
  const { error, output } = await install({ failing: /start akamu-backup/ });
  assert.match(
    error,
    /the node is running, but its backup has failed.*journalctl -u akamu-backup/s,
  );
  assert.equal(steps.slice(-2), ['enable --now akamu-backup.timer', 'start akamu-backup']);
  assert.not.match(output, 'made a backup');
});

test('a node that does not start, or does not report its readiness, gets its timer but no backup', async () => {
  assert.match((await install({ failing: /restart/ })).error, 'the service has not started');
  assert.equal(steps.slice(-2), ['restart akamu', 'enable --now akamu-backup.timer']);
  status = 404;
  assert.match((await install()).error, 'HTTP status 404');
  assert.equal(steps.slice(-2), ['readyz', 'enable --now akamu-backup.timer']);
});

test('a timer that cannot be enabled does not keep the node from starting', async () => {
  const { error, output } = await install({ failing: /enable --now/ });
  assert.match(error, 'systemctl failed');
  assert.match(output, 'the service is running and ready');
});

test.run();
