import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { filesIn } from '../../cli/testing/node-directory.ts';
import { makeLogKey } from './key-file.ts';

test("the log's key is private, and neither it nor the votes are ever replaced", () => {
  const directory = tempDir();
  const file = join(directory, 'log-key.pem');
  makeLogKey(file, 'first', randomBytes);
  assert.is(statSync(file).mode & 0o777, 0o600);
  const before = filesIn(directory);
  assert.throws(() => makeLogKey(file, 'second', randomBytes), /already exists/);
  assert.equal(filesIn(directory), before);
});

test.run();
