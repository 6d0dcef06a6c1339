import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { databaseTarget } from '../../../io/address.ts';
import type { DatabaseServer } from '../../../io/store/database-url.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { reloadChanges } from '../reload.ts';
import { configWith } from '../testing/settings.ts';

function withPassword(password: string | { readonly file: string }) {
  return configWith({ database: { url: 'postgres://akamu@db.test/akamu', password } });
}

test('a new password needs a restart, unless it is in the file that the node already reads', () => {
  const file = join(tempDir(), 'password');
  writeFileSync(file, 'first');
  const running = withPassword({ file });
  writeFileSync(file, 'second');
  const { changed, needRestart } = reloadChanges(running, withPassword({ file }));
  assert.equal([changed, needRestart], [['database.password'], []]);
  for (const from of [running, withPassword('first')]) {
    assert.ok(reloadChanges(from, withPassword('third')).needRestart.includes('database.password'));
  }
});

test('a password in a file with the whole URL is read again, unless the server or user has changed', () => {
  const file = join(tempDir(), 'url');
  writeFileSync(file, 'postgres://akamu:first@db.test/akamu');
  const target = databaseTarget(
    configWith({ database: { url: { file } } }).database,
  ) as DatabaseServer;
  for (const [url, password] of [
    ['postgres://akamu:second@db.test/akamu', 'second'],
    ['postgres://akamu:second@other.test/akamu', undefined],
    ['postgres://other:second@db.test/akamu', undefined],
    ['half a URL', undefined],
  ]) {
    writeFileSync(file, url!);
    assert.is(target.rereadPassword!(), password, url);
  }
});

test.run();
