import fs, {
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../core/testing/skip.ts';
import { throwSystemError, withStub } from '../../testing/builtin-stub.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { readPin } from './token-pin.ts';
import { parseTokenUri, type TokenUri } from './token-uri.ts';

const rootTest = skipIf(test, process.geteuid?.() === 0 ? undefined : 'needs root');
const home = process.cwd();
const read = () =>
  readPin(
    parseTokenUri(
      `pkcs11:object=a?module-path=/a.so&pin-source=${resolve('secrets/pin')}`,
    ) as TokenUri,
  )!;
const marker = () => readdirSync('.').find((name) => name.startsWith('akamu-rejected-pin-'))!;

function write(pin: string, modifiedSecs: number): void {
  writeFileSync('secrets/pin', pin);
  utimesSync('secrets/pin', modifiedSecs, modifiedSecs);
}

test.before.each(() => {
  process.chdir(tempDir());
  mkdirSync('secrets');
  write('1111', 1);
  read().reject('wrong');
});

test.after.each(() => {
  process.chdir(home);
  delete process.env['CREDENTIALS_DIRECTORY'];
});

test('a rejected PIN is withheld until its file changes', () => {
  assert.throws(read, /rejected the PIN \(wrong\); to try again, correct \S+pin, or delete /);
  write('2222', 2);
  assert.equal([read().value, marker()], ['2222', undefined]);
});

test('the marker does not depend on the PIN', () => {
  const saved = () => [marker(), readFileSync(marker(), 'utf8')];
  const first = saved();
  rmSync(marker());
  write('a longer one', 1);
  read().reject('wrong');
  assert.equal(saved(), first);
});

test('a systemd credential, which is rewritten at every start, waits for the operator', () => {
  process.env['CREDENTIALS_DIRECTORY'] = resolve('secrets');
  write('1111', 2);
  assert.throws(read, /correct the PIN, then delete /);
  rmSync(marker());
  assert.is(read().value, '1111');
});

test('a damaged marker still withholds the PIN', () => {
  writeFileSync(marker(), '');
  assert.throws(read, /rejected the PIN/);
});

test('a rejection that cannot be saved lasts until a restart or a new PIN', async () => {
  rmSync(marker());
  const readOnly = () => throwSystemError('EROFS');
  await withStub(fs, 'writeFileSync', readOnly, () => read().reject('wrong'));
  assert.throws(read, /rejected the PIN \(wrong\).* or restart/);
  write('2222', 2);
  assert.is(read().value, '2222');
});

rootTest("an unrelated user's marker is ignored", () => {
  fs.chownSync(marker(), 1883, 1883);
  assert.is(read().value, '1111');
});

test.run();
