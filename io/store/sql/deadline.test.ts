// Searches that do not finish: on SQLite, on database servers, and on a connection that hangs.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../core/lib/errors.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { type Connection, type Reader, ReaderOnDemand } from '../reader.ts';
import { MARIADB, POSTGRES, suiteOn } from '../testing/test-database.ts';
import { withDeadline } from './deadline.ts';
import { mariadbConnector } from './mariadb.ts';
import { postgresConnector } from './postgres.ts';
import { readSqlite } from './sqlite-reader.ts';

const ENDLESS = 'WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n FROM c) SELECT max(n) FROM c';

const file = join(tempDir(), 'a.db');
writeFileSync(file, '');

/** Only the first connection has a short deadline, so the machine's load does not matter. */
async function assertTimesOut(
  slow: string,
  open: (answerMs?: number) => Connection,
): Promise<void> {
  const deadlines = [500];
  const reader = new ReaderOnDemand('sqlite', async () => open(deadlines.pop()));
  const [first, second] = await Promise.all([
    outcomeOf(reader, slow),
    outcomeOf(reader, 'SELECT 1'),
  ]);
  await reader.close();
  assert.match(first, 'timed out after 0.5 s');
  assert.is(second, '1');
}

function outcomeOf(reader: Reader, sql: string): Promise<string> {
  return reader.rows(sql).then(String, errorMessage);
}

test('a search that times out fails, and the next one runs', () =>
  assertTimesOut(ENDLESS, (answerMs) => readSqlite(file, answerMs)));

test('closing a reader rejects the running search and those that wait', async () => {
  const reader = new ReaderOnDemand('sqlite', async () => readSqlite(file));
  await reader.rows('SELECT 1');
  const outcomes = Promise.all([outcomeOf(reader, ENDLESS), outcomeOf(reader, ENDLESS)]);
  await nextTurn();
  await reader.close();
  assert.equal(await outcomes, ['the database is closed', 'the database is closed']);
});

test('a connection that hangs is dropped, without waiting for a graceful close', async () => {
  const calls: string[] = [];
  const hang = (name: string) => () => new Promise<never>(() => calls.push(name));
  const hung = { query: hang('query'), end: hang('end'), destroy: () => calls.push('destroy') };
  const reader = new ReaderOnDemand('postgres', async () => withDeadline(async () => hung, 1));
  assert.match(await outcomeOf(reader, 'SELECT 1'), 'timed out');
  await nextTurn();
  assert.equal(calls, ['query', 'destroy']);
});

test.run();

for (const [host, connector, slow] of [
  [POSTGRES, postgresConnector, 'SELECT pg_sleep(20)'],
  [MARIADB, mariadbConnector, 'SELECT sleep(20)'],
] as const) {
  suiteOn(host, 'deadline', (test) => {
    test('a search that times out fails, and the next one runs', async () => {
      const database = await host.create();
      const open = () => connector(database.server).openReader(() => {});
      try {
        await assertTimesOut(slow, (answerMs) => withDeadline(open, answerMs));
      } finally {
        await database.dispose();
      }
    });
  }).run();
}
