// A backup that is restored on a host whose paths, users and groups all differ.

import fs, { chmodSync, chownSync, existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stringify } from 'smol-toml';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { batchOf, sampleRecord } from '../../../io/store/testing/samples.contract.ts';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { enter, put } from '../../cli/testing/node-directory.ts';
import { parseTable } from '../../config/edit.ts';
import { openStore } from '../../node/store.ts';
import {
  type BySetting,
  configIn,
  configOn,
  contentsIn,
  createHost,
  distinct,
  only,
  pathsOn,
  without,
} from '../../testing/distinct-host.ts';
import { thisSystem } from '../installation/systemd/system.ts';
import { resolvePermissions, savePermissions } from './saved-permissions.ts';

allowWarnings('the issuance log will stall unless', 'this host has no journal of this');

type Host = 'old' | 'new';

const IS_ROOT = process.getuid?.() === 0;
const rootTest = skipIf(test, IS_ROOT ? undefined : 'needs root');
const [home, root] = [process.cwd(), tempDir()];
const PASSPHRASE = ['--ca-files', join(root, 'passphrase')];
const PASSWORDS = /key_password_file/;
const LEFT_BEHIND = /bootstrap_operator|audit_log_file/;
const DATABASE = 'old-database/old';
/** Each has an owner, a group and a mode of its own. */
const FILES = [
  ...Object.values(without(pathsOn('old'), PASSWORDS, LEFT_BEHIND, /_dir$/)),
  DATABASE,
  'akamu.toml',
];
/** A user and a group have the same name, as they often do, but no number occurs twice. */
const IDS = distinct(
  FILES.map((_, n) => ({
    old: { uid: 1000 + n, gid: 2000 + n, loginGid: 3000 + n },
    new: { uid: 4000 + n, gid: 5000 + n, loginGid: 6000 + n },
  })),
);
/** None gives others access, which a key would lose. */
const MODES = distinct(FILES.map((_, n) => 0o770 - n * 0o10));
let contents: BySetting;

/** The group of file `n` has the name of the next file's owner. */
function accountsOn(host: Host): Record<string, string> {
  const ids = IDS.map((each) => each[host]);
  return {
    '/etc/passwd': ids
      .map(({ uid, loginGid }, n) => `name${n}:x:${uid}:${loginGid}::/:\n`)
      .join(''),
    '/etc/group': ids.map(({ gid }, n) => `name${n + 1}:x:${gid}:name${n}\n`).join(''),
  };
}

/** Runs a command that must succeed, and that finds these files in place of the machine's own. */
async function run(accounts: Record<string, string>, ...args: string[]): Promise<string> {
  const real = fs.readFileSync;
  const read = ((path: string, how: 'utf8') => accounts[path] ?? real(path, how)) as typeof real;
  let output = '';
  await withStub(fs, 'readFileSync', read, async () => {
    const { code, err } = await runCommand([...args, ...PASSPHRASE]);
    assert.is(code, 0, err);
    output = err;
  });
  return output;
}

/** An empty host, on which the operator has put the key passwords. */
function enterHost(name: string, paths: BySetting): void {
  enter(join(root, name));
  for (const [setting, path] of Object.entries(paths))
    if (PASSWORDS.test(setting)) put({ [path]: contents[setting]! });
}

function permissionsOf(path: string) {
  const { uid, gid, mode } = statSync(path);
  return { path, uid, gid, mode: mode & 0o7777 };
}

useCheapPassphrases(test);
test.before(async () => {
  put({ [PASSPHRASE[1]!]: 'correct horse' });
  contents = createHost(join(root, 'old'), 'old');
  const store = await openStore(SCHEMA, configIn().database, { mustExist: false });
  await store.commit(batchOf([sampleRecord('order', 'o1', 1)], [], [['node', 'n']]));
  await store.close();
  for (const [n, path] of IS_ROOT ? FILES.entries() : []) {
    chownSync(path, IDS[n]!.old.uid, IDS[n]!.old.gid);
    chmodSync(path, MODES[n]!);
    if (dirname(path) === '.') continue;
    chownSync(dirname(path), IDS[n]!.old.uid, IDS.at(n - 1)!.old.gid);
    chmodSync(dirname(path), MODES[n]! | 0o2001);
  }
  await run(accountsOn('old'), 'backup', '../backup');
});
test.after(() => process.chdir(home));

test("with the backup's config file, each setting has its own file again", async () => {
  enterHost('empty', pathsOn('old'));
  await run(accountsOn('new'), 'restore', '../backup');
  assert.equal(contentsIn(), without(contents, LEFT_BEHIND));
});

test("with the host's own config file, each key goes where that file says", async () => {
  allowWarnings('akamu.toml stays as it');
  enterHost('configured', pathsOn('new'));
  const table = parseTable(configOn('new'));
  put({ 'akamu.toml': stringify({ ...table, ca: (table['ca'] as object[]).toReversed() }) });
  await run(accountsOn('new'), 'restore', '../backup');
  const written = Object.entries(pathsOn('new')).filter(
    ([, path]) => existsSync(path) && statSync(path).isFile(),
  );
  assert.equal(
    Object.fromEntries(written.map(([setting, path]) => [setting, readFileSync(path, 'utf8')])),
    only(contents, /^ca\..\.\w+_file$|signing_key|cluster_secret/),
  );
  assert.equal(
    fs.readdirSync('.').filter((name) => name.startsWith('old')),
    [],
  );
  assert.ok(existsSync('new-database/new'));
});

rootTest('each file and directory gets its mode, and its owner and group by name', async () => {
  enterHost('renumbered', pathsOn('old'));
  const output = await run(accountsOn('new'), 'restore', '../backup', '--config', 'renamed.toml');
  assert.not.match(output, 'has no user or group');
  for (const [n, path] of FILES.entries()) {
    const [{ uid, gid }, mode] = [IDS[n]!.new, MODES[n]!];
    const file = path.replace('akamu.toml', 'renamed.toml');
    assert.equal(permissionsOf(file), { path: file, uid, gid, mode });
    if (path === DATABASE)
      assert.equal(permissionsOf(`${path}.lock`), { path: `${path}.lock`, uid, gid, mode });
    if (dirname(path) === '.') continue;
    const directory = {
      path: dirname(path),
      uid,
      gid: IDS.at(n - 1)!.new.gid,
      mode: mode | 0o2001,
    };
    assert.equal(permissionsOf(directory.path), directory);
  }
});

rootTest("in a directory of the server's user, a file gets that owner and group", async () => {
  enterHost('prepared', pathsOn('old'));
  const server = distinct({ uid: 7001, gid: 7002 });
  chownSync('.', server.uid, server.gid);
  await run(accountsOn('new'), 'restore', '../backup');
  for (const [n, path] of FILES.entries())
    assert.equal(permissionsOf(path), { path, ...server, mode: MODES[n] });
});

test('an ID without a name stays, and root stands in for a name that is missing on the new host', async () => {
  const { uid, gid } = IDS[0]!.old;
  const systemWith = (accounts: Record<string, string>) => {
    const system = { ...thisSystem(), root: tempDir() };
    for (const [path, text] of Object.entries(accounts)) put({ [join(system.root, path)]: text });
    return system;
  };
  for (const [before, after, wanted] of [
    [/passwd|group/, /passwd|group/, [IDS[0]!.new.uid, IDS[0]!.new.gid]],
    [/passwd/, /passwd|group/, [IDS[0]!.new.uid, gid]],
    [/group/, /passwd|group/, [uid, IDS[0]!.new.gid]],
    [/passwd|group/, /passwd/, [IDS[0]!.new.uid, 0, 'name1']],
    [/passwd|group/, /group/, [0, IDS[0]!.new.gid, 'name0']],
  ] as const) {
    const [from, to] = [
      systemWith(only(accountsOn('old'), before)),
      systemWith(only(accountsOn('new'), after)),
    ];
    const missing: string[] = [];
    const stat = (() => ({ uid, gid, mode: 0o640 })) as unknown as typeof statSync;
    await withStub(fs, 'statSync', stat, () => {
      const saved = savePermissions(from, ['file']);
      const found = resolvePermissions(to, saved, (name) => missing.push(name))('file')!;
      assert.equal([found.uid, found.gid, ...missing], wanted, `from ${before} to ${after}`);
    });
  }
});

test.run();
