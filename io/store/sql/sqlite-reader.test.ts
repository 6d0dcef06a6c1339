// The search process, and the reader that replaces it in other tests, must behave alike.

import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../testing/temp-dir.ts';
import type { Connection } from '../reader.ts';
import { StoreError } from '../store.ts';
import { readSqliteInProcess } from '../testing/in-process-reader.ts';
import { connectSqlite } from './sqlite-driver.ts';
import { readSqlite } from './sqlite-reader.ts';

async function failureOf(reader: Connection, sql: string): Promise<string> {
  const error = await reader.query(sql, []).catch((error) => error);
  assert.instance(error, StoreError);
  return error.message;
}

for (const read of [readSqlite, readSqliteInProcess]) {
  test(`${read.name} rejects a file that is missing or not a database`, async () => {
    const file = join(tempDir(), 'a.db');
    const reader = read(file);
    assert.match(await failureOf(reader, 'SELECT * FROM t'), `${file} does not exist`);
    assert.not(existsSync(file));
    writeFileSync(file, 'text'.repeat(1024));
    assert.match(await failureOf(reader, 'SELECT * FROM t'), 'not a database');
    await reader.close();
  });

  test(`${read.name} sees later commits, cannot write, and releases the file`, async () => {
    const file = join(tempDir(), 'a.db');
    const writer = connectSqlite(file);
    writer.exec('PRAGMA journal_mode = WAL; CREATE TABLE t (a, b, c)');
    const reader = read(file);
    const search = () => reader.query('SELECT * FROM t WHERE a = ?', ['x']);
    assert.equal(await search(), []);
    writer.exec(`INSERT INTO t VALUES ('x', ${2 ** 50}, NULL), ('y', 1, NULL)`);
    assert.equal(await search(), [['x', 2 ** 50, null]]);
    assert.match(await failureOf(reader, 'DELETE FROM t RETURNING a'), 'readonly');
    await reader.close();
    writer.close();
    assert.equal(readdirSync(dirname(file)), ['a.db'], 'the last connection must delete the WAL');
  });
}

test.run();
