import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  statSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../core/testing/skip.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { privateCacheDirectory } from './compile-cache.ts';

const UID = process.geteuid!();
let program: string;
let cache: string;

test.before.each(() => {
  program = tempDir();
  cache = join(program, '.compile-cache');
});

test('a user who does not own the program, or has no ID, gets no cache and writes nothing', () => {
  for (const uid of [UID + 1, undefined]) assert.is(privateCacheDirectory(program, uid), undefined);
  assert.equal(readdirSync(program), []);
});

test('a cache that others can access is not used', () => {
  mkdirSync(cache);
  for (const mode of [0o770, 0o707, 0o711]) {
    chmodSync(cache, mode);
    assert.is(privateCacheDirectory(program, UID), undefined);
  }
});

test('a link or a file in place of the cache is not used', () => {
  symlinkSync(program, cache);
  assert.is(privateCacheDirectory(program, UID), undefined);
  unlinkSync(cache);
  writeFileSync(cache, '', { mode: 0o700 });
  assert.is(privateCacheDirectory(program, UID), undefined);
});

const OWNER_TEST = 'a cache that belongs to another user is not used';
if (UID !== 0) skip(test, OWNER_TEST, 'only root can change the owner of a directory');
else
  test(OWNER_TEST, () => {
    mkdirSync(cache, 0o700);
    chownSync(cache, 1, 0);
    assert.is(privateCacheDirectory(program, UID), undefined);
  });

test('the owner gets a private cache, and finds it again', () => {
  assert.is(privateCacheDirectory(program, UID), cache);
  assert.is(statSync(cache).mode & 0o777, 0o700);
  assert.is(privateCacheDirectory(program, UID), cache);
});

test.run();
