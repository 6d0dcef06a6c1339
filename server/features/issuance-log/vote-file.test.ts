import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { VoteFile } from './vote-file.ts';

test('the last write is read back, including by another process', async () => {
  const directory = tempDir();
  const file = new VoteFile(directory, 'log');
  assert.is(file.read(), undefined);
  await file.write('node 1\n');
  await file.write('node 2\n');
  assert.is(new VoteFile(directory, 'log').read(), 'node 2 log\n');
  assert.ok(file.claim());
  assert.not(new VoteFile(directory, 'other').claim());
  assert.equal(readdirSync(directory), ['log-votes']);
});

test('a file without a log name belongs to the first log that is opened', () => {
  const directory = tempDir();
  const file = new VoteFile(directory, 'log');
  assert.ok(file.claim(), 'there is none');
  writeFileSync(join(directory, 'log-votes'), 'node 7\n');
  assert.ok(file.claim());
  assert.is(file.read(), 'node 7 log\n');
  assert.not(new VoteFile(directory, 'other').claim());
  assert.equal(readdirSync(directory), ['log-votes']);
});

test('an unreadable file is not treated as missing', () => {
  assert.throws(() => new VoteFile('/dev/null', 'log').read(), /ENOTDIR/);
});

test.run();
