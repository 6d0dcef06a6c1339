// How the reader's thread ends while it is running a query.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readSqlite } from './sqlite-reader.ts';

const ROWS = 100_000;
const SLOW_QUERY = `WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT ${ROWS})
  SELECT n FROM c`;

const directory = mkdtempSync(join(tmpdir(), 'akamu-reader-'));
const file = join(directory, 'a.db');
writeFileSync(file, '');
test.after(() => rmSync(directory, { recursive: true }));

test('closing a reader does not interrupt its query', async () => {
  const reader = readSqlite(file);
  await reader.query('SELECT 1', []);
  const [rows] = await Promise.all([reader.query(SLOW_QUERY, []), reader.close()]);
  assert.is(rows.length, ROWS);
});

test('a query that times out fails, and the reader can still be closed', async () => {
  const reader = readSqlite(file, 1);
  const outcome = await reader.query(SLOW_QUERY, []).catch((error: Error) => error.message);
  await reader.close();
  assert.match(String(outcome), 'timed out');
});

test.run();
