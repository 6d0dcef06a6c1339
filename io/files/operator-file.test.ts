// Which of an operator's files are read, and how the others are refused.

import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { throwSystemError, withStub } from '../testing/builtin-stub.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { MAX_FILE_BYTES, readFileBytes, readTextFile } from './operator-file.ts';
import { readPassphrase } from './passphrase.ts';

const directory = tempDir();
const file = join(directory, 'file');

function outcomeOf(path: string): string {
  try {
    return readTextFile(path);
  } catch (error) {
    return String(error);
  }
}

test('a file is text up to the size limit, or is refused with its first broken line', () => {
  for (const [content, outcome] of [
    ['a\rb\n', /^a\rb\n$/],
    ['a\xef\xbf\xbd', /^a\uFFFD$/],
    ['\xff\xfea\0\n\0\0\xd8', /line 2 is not UTF-8/],
    ['a\xff\n', /line 1 is not UTF-8/],
    ['\n\na\xff\nb\n', /line 3 is not UTF-8/],
    ['a\nb\xff', /line 2 is not UTF-8/],
    ['x'.repeat(MAX_FILE_BYTES), /^x/],
    ['x'.repeat(MAX_FILE_BYTES + 1), /is larger than/],
  ] as const) {
    fs.writeFileSync(file, content, 'latin1');
    assert.match(outcomeOf(file), outcome);
  }
});

test('a passphrase has the same value however its file was saved', () => {
  for (const text of ['Zoë', 'Zoë\r', 'Zoë\r\n', 'Zoë\nnote', 'Zoë\rnote\r']) {
    for (const saved of [text, `\uFEFF${text}`, Buffer.from(`\uFEFF${text}`, 'utf16le')]) {
      fs.writeFileSync(file, saved);
      assert.is(readPassphrase(file), 'Zoë');
    }
  }
});

test('a passphrase in Latin-1, or in UTF-16 without a byte order mark, is refused', () => {
  for (const [text, encoding] of [
    ['Zoë', 'latin1'],
    ['Zoë', 'utf16le'],
    ['Zoe', 'utf16le'],
  ] as const) {
    fs.writeFileSync(file, `${text}\n`, encoding);
    assert.throws(() => readPassphrase(file), /line 1 is not UTF-8/);
  }
  fs.writeFileSync(file, 'Zo\uFFFD');
  assert.is(readPassphrase(file), 'Zo\uFFFD');
});

test('an empty pipe is waited for, but another error ends the read and closes the file', async () => {
  const codes = ['EAGAIN', 'EIO'];
  const events: string[] = [];
  const { closeSync } = fs;
  const read = () => (codes.length > 0 ? throwSystemError(codes.shift()!) : 0);
  const wait = () => void events.push('wait');
  const close = (fd: number) => {
    events.push('close');
    closeSync(fd);
  };
  fs.writeFileSync(file, '');
  await withStub(Atomics, 'wait', wait as never, () =>
    withStub(fs, 'closeSync', close, () =>
      withStub(fs, 'readSync', read, () => assert.match(outcomeOf(file), 'EIO')),
    ),
  );
  assert.equal(events, ['wait', 'close']);
});

test('standard input is read even if it cannot be opened again', async () => {
  const read = (fd: number) => (fd === 0 ? 0 : throwSystemError('EBADF'));
  const denied = () => throwSystemError('EACCES');
  await withStub(fs, 'openSync', denied, () =>
    withStub(fs, 'readSync', read, () => assert.is(readFileBytes('-').length, 0)),
  );
});

test.run();
