// What a replaced file keeps. .ci/stages/renewal covers mount points.

import childProcess, { execFileSync, spawnSync } from 'node:child_process';
import fs, {
  chmodSync,
  chownSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../core/testing/skip.ts';
import { throwSystemError, withStub } from '../testing/builtin-stub.ts';
import { withFailingRename } from '../testing/failing-rename.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { MAX_FILE_BYTES } from './operator-file.ts';
import { createNodeFile } from './ownership.ts';
import { inheritPermissions, replaceFiles, requireReplaceable } from './replace.ts';

const rootTest = skipIf(test, process.geteuid?.() === 0 ? undefined : 'needs root');
const aclTest = skipIf(
  test,
  spawnSync('setfacl', ['-m', 'u:1883:r', tempDir()]).status === 0
    ? undefined
    : 'needs setfacl, and ACLs in the temporary directory',
);
const home = process.cwd();
const read = (path: string): string => readFileSync(path, 'utf8');
const modeOf = (path: string): number => statSync(path).mode & 0o777;
const update = (path: string) => ({ path, content: 'new' });

function withoutPrograms(missing: readonly string[], body: () => void): Promise<void> {
  const original = childProcess.spawnSync;
  const failing = (program: string, args: string[], options: object) =>
    original(missing.includes(program) ? 'false' : program, args, options);
  return withStub(childProcess, 'spawnSync', failing as typeof original, body);
}

test.before.each(() => {
  process.chdir(tempDir());
  writeFileSync('a', 'old');
});
test.after.each(() => process.chdir(home));

test('the mode stays, unless the file gains a secret', () => {
  for (const mode of [0o400, 0o640, 0o666]) {
    chmodSync('a', mode);
    replaceFiles(update('a'));
    assert.equal([read('a'), modeOf('a')], ['new', mode]);
  }
  replaceFiles(...['a', 'b'].map((path) => ({ ...update(path), becomesPrivate: true })));
  assert.equal(['a', 'b'].map(modeOf), [0o600, 0o600]);
});

test('text becomes UTF-8, and the line endings stay', () => {
  const encodings = [
    (text: string) => Buffer.from(text),
    (text: string) => Buffer.from(`\uFEFF${text}`),
    (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
    (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  ];
  for (const encode of encodings) {
    for (const ending of ['\n', '\r\n']) {
      writeFileSync('a', encode(`old${ending}`));
      replaceFiles({ path: 'a', content: 'new\nü\n' });
      assert.equal(readFileSync('a'), Buffer.from(`new${ending}ü${ending}`));
    }
  }
  writeFileSync('a', Buffer.of(0x30, 0x82, 0x0d, 0x0a));
  replaceFiles({ path: 'a', content: 'new\n' });
  assert.is(read('a'), 'new\n');
});

test('links stay, even if they are chained or dangling', () => {
  mkdirSync('x/y', { recursive: true });
  const links = { short: 'x/y', 'x/y/b': '../../a', c: 'short/b', d: 'short/../e', loop: 'loop' };
  for (const [path, target] of Object.entries(links)) symlinkSync(target, path);
  replaceFiles(update('c'), update('d'));
  assert.equal(['a', 'x/e'].map(read), ['new', 'new']);
  assert.equal(
    Object.keys(links).map((path) => readlinkSync(path)),
    Object.values(links),
  );
  assert.throws(() => requireReplaceable('loop'), /loop of links/);
});

test('if one file cannot be replaced, none changes', async () => {
  writeFileSync('b', 'old');
  const first = [update('a'), update('c')];
  assert.throws(() => replaceFiles(...first, update('none/b')), /directory is missing/);
  assert.throws(() => replaceFiles(...first, update('.')), /not a regular file/);
  assert.throws(() => replaceFiles(...first, update('./a')), /written twice/);
  const edited = { ...update('b'), expected: Buffer.from('older') };
  assert.throws(() => replaceFiles(...first, edited), /being edited/);
  await withFailingRename('b', () =>
    assert.throws(() => replaceFiles(...first, update('b')), /EBUSY/),
  );
  requireReplaceable('a');
  assert.equal(readdirSync('.').map(read), ['old', 'old']);
});

test('a file that cannot be renamed over, or written, is refused with the reason', async () => {
  const refused = (reason: RegExp) => () => assert.throws(() => requireReplaceable('a'), reason);
  await withStub(fs, 'accessSync', () => throwSystemError('EPERM'), refused(/is immutable/));
  const mounts = () => `1 2 0:3 / ${process.cwd()}/a rw\n`;
  await withStub(fs, 'readFileSync', mounts as never, refused(/is a mount point/));
  const fixes = { ENOSPC: /free some/, EACCES: /as a user who/, EIO: /another path/ };
  for (const [code, fix] of Object.entries(fixes))
    await withStub(fs, 'fsyncSync', () => throwSystemError(code), refused(fix));
  assert.equal(readdirSync('.'), ['a']);
});

rootTest('a file that would lose its owner, or a group that matters, is refused', async () => {
  const chown = () => throwSystemError('EPERM');
  const replace = () => replaceFiles(update('a'));
  for (const [uid, gid, mode, isRefused] of [
    [1883, 0, 0o644, true],
    [0, 1884, 0o640, true],
    [0, 1884, 0o644, false],
  ] as const) {
    chownSync('a', uid, gid);
    chmodSync('a', mode);
    const outcome = await withStub(fs, 'fchownSync', chown, replace).catch(String);
    assert.is(/would lose its owner/.test(outcome ?? ''), isRefused);
  }
});

test('a file above the size limit is not replaced', () => {
  truncateSync('a', MAX_FILE_BYTES + 1);
  assert.throws(() => requireReplaceable('a'), /is larger than/);
  assert.throws(() => replaceFiles(update('a')), /is larger than/);
  assert.equal(readdirSync('.'), ['a']);
});

aclTest('an ACL stays, and only a file with one needs GNU cp', async () => {
  writeFileSync('b', 'old');
  execFileSync('setfacl', ['-m', 'u:1883:r', 'a']);
  for (const other of ['/bin/ls', 'getfacl']) {
    await withoutPrograms(['/bin/cp', other], () => {
      assert.throws(() => replaceFiles(update('a')), /has an ACL/);
      replaceFiles(update('b'));
    });
  }
  assert.equal(readdirSync('.').map(read), ['old', 'new']);
  replaceFiles(update('a'));
  assert.match(String(execFileSync('getfacl', ['-n', 'a'])), 'user:1883:r--');
  await withoutPrograms(['/bin/cp'], () => replaceFiles({ ...update('a'), mayTakeOver: true }));
  assert.is(modeOf('a'), 0o600);
});

rootTest('the owner and group stay', () => {
  chownSync('a', 1883, 1884);
  replaceFiles(update('a'));
  assert.equal([statSync('a').uid, statSync('a').gid], [1883, 1884]);
});

rootTest("another user's link is followed only to that user's files", () => {
  for (const [path, target] of Object.entries({ file: 'a', dangling: 'b', directory: '.' })) {
    symlinkSync(target, path);
    lchownSync(path, 1883, 1885);
  }
  symlinkSync('file', 'chained');
  for (const path of ['file', 'dangling', 'directory/a', 'chained'])
    assert.throws(() => replaceFiles(update(path)), /which has another owner/);
  chownSync('a', 1883, 1886);
  replaceFiles(update('chained'));
  assert.is(read('a'), 'new');
});

rootTest("a node's new file belongs to its directory's owner, whose links are not followed", () => {
  mkdirSync('home');
  symlinkSync('..', 'home/link');
  for (const path of ['home', 'home/link']) lchownSync(path, 1883, 1884);
  const create = (path: string) => createNodeFile({ path, content: 'new', mode: 0o600 });
  create('home/x/key');
  assert.equal([statSync('home/x').uid, statSync('home/x/key').uid], [1883, 1883]);
  for (const path of ['home/link/key', 'home/link/x/key'])
    assert.throws(() => create(path), /another owner/);
  assert.equal(readdirSync('.').sort(), ['a', 'home']);
});

rootTest('a large file inherits the permissions, but not the time or public access', () => {
  chownSync('a', 1883, 1884);
  utimesSync('a', 0, 0);
  for (const [before, after] of [
    [0o640, 0o640],
    [0o644, 0o600],
  ] as const) {
    chmodSync('a', before);
    writeFileSync('b', 'new');
    inheritPermissions('b', 'a');
    const { uid, gid, mtimeMs } = statSync('b');
    assert.equal([read('b'), uid, gid, modeOf('b'), mtimeMs > 0], ['new', 1883, 1884, after, true]);
  }
});

/** Lets a file with the mode `fixed` inherit from one with `before`, where modes cannot be changed. */
async function inheritOnShare(before: number, fixed: number, chmod: () => void): Promise<void> {
  writeFileSync('b', 'new');
  chmodSync('a', before);
  chmodSync('b', fixed);
  await withStub(fs, 'fchmodSync', chmod, () =>
    withoutPrograms(['/bin/cp'], () => inheritPermissions('b', 'a')),
  );
}

test('where chmod is refused or ignored, a large file may be as open as before, but no more', async () => {
  const refusals = ['EPERM', 'ENOTSUP'].map((code) => () => throwSystemError(code));
  for (const chmod of [...refusals, () => {}]) {
    await inheritOnShare(0o777, 0o777, chmod);
    await inheritOnShare(0o640, 0o600, chmod);
    for (const fixed of [0o660, 0o644])
      assert.match(
        String(await inheritOnShare(0o640, fixed, chmod).catch(String)),
        'open to more users',
      );
  }
  const failure = inheritOnShare(0o640, 0o600, () => throwSystemError('EIO'));
  assert.match(String(await failure.catch(String)), 'EIO');
});

test('any other file is not replaced where it cannot keep its mode', async () => {
  const chmod = () => throwSystemError('EPERM');
  chmodSync('a', 0o644);
  await withStub(fs, 'fchmodSync', chmod, () =>
    withoutPrograms(['/bin/cp'], () => assert.throws(() => replaceFiles(update('a')), /EPERM/)),
  );
  assert.is(read('a'), 'old');
});

rootTest('a large file that cannot keep its group gives its new group no access', async () => {
  chownSync('a', 0, 1884);
  chmodSync('a', 0o640);
  writeFileSync('b', 'new');
  await withStub(
    fs,
    'fchownSync',
    () => throwSystemError('EPERM'),
    () => withoutPrograms(['/bin/cp'], () => inheritPermissions('b', 'a')),
  );
  assert.is(modeOf('b'), 0o600);
});

rootTest("another user's file or link in a shared directory is refused", () => {
  mkdirSync('home');
  writeFileSync('home/b', 'old');
  symlinkSync('home/b', 'link');
  symlinkSync('../link', 'home/chained');
  for (const path of ['a', 'home/b', 'link']) lchownSync(path, 1883, 1885);
  chmodSync('.', 0o1777);
  for (const path of ['a', 'link', 'home/chained']) {
    assert.throws(() => requireReplaceable(path), /belongs to another user/);
    assert.throws(() => replaceFiles(update(path)), /belongs to another user/);
  }
  replaceFiles(update('home/b'));
  chownSync('.', 1883, 1887);
  replaceFiles(update('a'));
  assert.equal(['a', 'home/b'].map(read), ['new', 'new']);
});

test.run();
