// Erasing the copy of a key from SQLite's files.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { openSqlite } from '../../../io/store/sql/sqlite.ts';
import { chooseDriver, SQLITE_DRIVERS } from '../../../io/store/sql/sqlite-driver.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { saveCopies } from './key-copies.ts';

allowWarnings('cannot erase the copy of a CA key');

for (const driver of SQLITE_DRIVERS) {
  test(`${driver}: a dropped key is erased once, at the first start that no reader blocks`, async () => {
    const file = join(tempDir(), 'akamu.db');
    const store = await openSqlite(SCHEMA, file, { driver, busyMs: 1 });
    const reader = chooseDriver([driver]).connect(file, 1);
    const start = async (key?: string): Promise<string> => {
      const lines: string[] = [];
      const log = textLog((line) => lines.push(line));
      await saveCopies(store, new Map([['ca-key/a', JSON.stringify({ pem: '', key })]]), log);
      return lines.join('');
    };
    const hasKey = () =>
      [file, `${file}-wal`].some((path) => readFileSync(path).includes('SEALED'));
    try {
      assert.is(await start('SEALED'.repeat(2000)), '');
      reader.exec('BEGIN');
      reader.prepare('SELECT key FROM meta').all();
      assert.match(await start(), 'cannot erase');
      reader.exec('COMMIT');
      assert.ok(hasKey());
      assert.not.match(await start(), 'cannot erase');
      assert.not(hasKey());
      assert.is(await start(), '');
    } finally {
      reader.close();
      await store.close();
    }
  });
}

test.run();
