// The errors for files in a directory that the user cannot write to.

import { chmodSync, realpathSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../core/lib/errors.ts';
import { explanationText } from '../../core/lib/explanation.ts';
import { listen } from '../http/listen.ts';
import { chooseDriver } from '../store/sql/sqlite-driver.ts';
import { openDatabase } from '../store/sql/sqlite-open.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { unprivileged } from '../testing/unprivileged.ts';
import { writePending } from './durable-files.ts';
import { directoryError } from './unwritable-directory.ts';

// TMPDIR may be private to root.
const directory = realpathSync(tempDir('/tmp'));
const existing = join(directory, 'existing');
const OWNER = `${directory}, which belongs to user ${process.geteuid?.()} and has mode 555`;

test.before(() => {
  // The checkout may be private to root too.
  chooseDriver();
  writeFileSync(existing, '');
  chmodSync(directory, 0o555);
});
test.after(() => chmodSync(directory, 0o700));

const CREATORS: Record<string, (path: string) => unknown> = {
  'a key': (path) => writePending({ path, content: '', mode: 0o600 }),
  'a key in a new directory': (path) => writePending({ path: `${path}/a/b`, content: '', mode: 0 }),
  'a database': (path) => openDatabase(path),
  "a database's lock": () => openDatabase(existing),
  'a socket': (path) => listen(createServer(), `unix:${path}`, 'listen_addr'),
};

for (const [name, create] of Object.entries(CREATORS)) {
  test(`the error for ${name} names the directory, its owner and the fix`, async () => {
    const message = await unprivileged(() => create(join(directory, 'new'))).catch(errorMessage);
    assert.match(String(message), `cannot be created in ${OWNER}; let Akamu's user (`);
  });
}

test('a read-only file system gets other advice', () => {
  const error = directoryError(join(directory, 'new'), systemError('EROFS'));
  assert.match(explanationText(error!), 'mount it read-write');
});

test('the directory is not blamed for an existing file, or for another error', () => {
  assert.is(directoryError(existing, systemError('EACCES')), undefined);
  assert.is(directoryError(join(directory, 'new'), systemError('ENOSPC')), undefined);
});

function systemError(code: string): Error {
  return Object.assign(new Error(code), { code });
}

test.run();
