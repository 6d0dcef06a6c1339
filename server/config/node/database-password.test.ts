import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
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

test.run();
