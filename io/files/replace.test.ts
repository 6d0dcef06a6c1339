// What a replaced file keeps. .ci/renewal covers ACLs and mount points.

import {
  chmodSync,
  chownSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../core/testing/skip.ts';
import { withFailingRename } from '../testing/failing-rename.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { requireNotPlanted } from './ownership.ts';
import { inheritPermissions, replaceFiles, requireReplaceable } from './replace.ts';

const rootTest = skipIf(test, process.geteuid?.() === 0 ? undefined : 'needs root');
const home = process.cwd();
const read = (path: string): string => readFileSync(path, 'utf8');
const modeOf = (path: string): number => statSync(path).mode & 0o777;
const update = (path: string) => ({ path, content: 'new' });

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

test('the encoding, byte order mark and line endings stay', () => {
  const encodings = [
    (text: string) => Buffer.from(text),
    (text: string) => Buffer.from(`\uFEFF${text}`),
    (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
    (text: string) => Buffer.from(text, 'utf16le').swap16(),
  ];
  for (const encode of encodings) {
    for (const ending of ['\n', '\r\n', '\r']) {
      writeFileSync('a', encode(`old${ending}`));
      replaceFiles({ path: 'a', content: 'new\nü\n' });
      assert.equal(readFileSync('a'), encode(`new${ending}ü${ending}`));
    }
  }
  writeFileSync('a', Buffer.of(0x30, 0x82, 0x0d));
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

rootTest('the owner and group stay', () => {
  chownSync('a', 1883, 1884);
  replaceFiles(update('a'));
  assert.equal([statSync('a').uid, statSync('a').gid], [1883, 1884]);
});

rootTest("another user's link is followed only to that user's files", () => {
  for (const [path, target] of Object.entries({ file: 'a', dangling: 'b', directory: '.' })) {
    symlinkSync(target, path);
    lchownSync(path, 1883, 1883);
  }
  symlinkSync('file', 'chained');
  for (const path of ['file', 'dangling', 'directory/a', 'chained'])
    assert.throws(() => replaceFiles(update(path)), /which has another owner/);
  chownSync('a', 1883, 1883);
  replaceFiles(update('chained'));
  assert.is(read('a'), 'new');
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

rootTest("a secret does not go into another user's file in a shared directory", () => {
  chownSync('a', 1883, 1883);
  requireNotPlanted('a');
  chmodSync('.', 0o1777);
  assert.throws(() => requireNotPlanted('a'), /shared directory/);
});

test.run();
