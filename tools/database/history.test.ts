// Daily work reads no more from a database with a long history. The measure is the database's own count
// of rows read or, for SQLite, the bytes that it reads from its file.

import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Selection } from '../../core/crdt/columns.ts';
import { RevokedScan } from '../../core/features/revocation/crl-entries.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { skip } from '../../core/testing/skip.ts';
import { databaseTarget } from '../../io/address.ts';
import type { Rows } from '../../io/store/reader.ts';
import { type Cell, type FoundRow, rowToRecord } from '../../io/store/row.ts';
import { findDistinctTerms } from '../../io/store/sql/distinct-terms.ts';
import type { Session } from '../../io/store/sql/session.ts';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { selectionQuery } from '../../io/store/sql/sqlite-select.ts';
import { MARIADB, POSTGRES, suiteOn } from '../../io/store/testing/test-database.ts';
import { LONG_LIST, loadRecords } from '../../server/api/find.ts';
import { latestWithTerms, queryHits } from '../../server/features/certificates/queries/hits.ts';
import {
  type Cases,
  type Database,
  NOW,
  onEachDatabase,
  open,
} from '../../server/features/certificates/queries/testing/databases.ts';
import { scanUnrenewed } from '../../server/features/certificates/queries/unrenewed.ts';
import { openSession } from '../../server/node/store.ts';
import { NO_PROC } from '../rig/requirements.ts';
import { addCertificates, DAILY_TASKS, type Task } from './history.ts';

/** A new connection, and a counter of what it has read. */
interface Meter extends Pick<Session, 'select' | 'end'> {
  query(sql: string, values: readonly Cell[]): Promise<Rows>;
  reads(): Promise<number>;
}

const SITE = { hosts: 10, revokedEvery: 3 };
/** Enough to fill the statistics' month and every page of results, and to make indexes worth using. */
const RECENT = 2_000;
const OLD = 8_000;
const IO_COUNTERS = '/proc/thread-self/io';
const ROWS_READ = {
  postgres: `SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class
    WHERE relnamespace = current_schema()::regnamespace`,
  mariadb: `SELECT sum(variable_value) FROM information_schema.session_status
    WHERE variable_name IN ('ROWS_READ', 'HANDLER_ICP_ATTEMPTS')`,
};

function meterSqlite(file: string): Meter {
  const connection = connectSqlite(file, 0);
  const query: Meter['query'] = async (sql, values) =>
    connection.prepare(sql).all(...values) as Rows;
  return {
    query,
    select: async (selection) => {
      const { sql, parameters } = selectionQuery(selection);
      return (await query(sql, parameters)) as FoundRow[];
    },
    reads: async () => Number(/rchar: (\d+)/.exec(readFileSync(IO_COUNTERS, 'utf8'))![1]),
    end: async () => void connection.close(),
  };
}

async function openMeter(url: string): Promise<Meter> {
  const target = databaseTarget({ url });
  assert.ok(target !== undefined && target.kind !== 'memory');
  if (target.kind === 'sqlite') return meterSqlite(target.path);
  const session = await openSession(target);
  await session.freeze();
  const reads = async () => Number((await session.query(ROWS_READ[target.kind], []))[0]?.[0]);
  return Object.assign(session, { reads });
}

async function measure({ url, reader: { dialect } }: Database, task: Task) {
  const meter = await openMeter(url);
  const close = () => meter.end();
  const rows = (sql: string, values: readonly Cell[] = []) => meter.query(sql, values);
  const select = async (selection: Selection) =>
    (await meter.select(selection)).map((row) => rowToRecord(...row));
  try {
    const before = await meter.reads();
    const found = await task({ dialect, rows, close }, { select });
    return { found, reads: (await meter.reads()) - before };
  } finally {
    await close();
  }
}

const SCANS: Cases = {
  'a skip scan finds the same terms wherever it runs out of seeks': async (database) => {
    await addCertificates(database, { ...SITE, hosts: 12 }, 0, 36);
    const pattern = { from: 'name:', until: 'name;', like: '%1.%' };
    for (let maxSeeks = 1; maxSeeks <= 14; maxSeeks++) {
      const find = (limit: number) => findDistinctTerms(database.reader, pattern, limit, maxSeeks);
      assert.equal((await find(9)).toSorted(), [
        'name:host1.example.com',
        'name:host11.example.com',
      ]);
      assert.is((await find(1)).length, 1);
    }
  },

  'leftover search terms neither add revoked certificates nor cut the list short': async (
    database,
  ) => {
    const { store, exec } = database;
    await addCertificates(database, SITE, 0, 90);
    await exec("INSERT INTO search_terms SELECT 'revoked', expires_ms + 1, id FROM records");
    await exec('DELETE FROM records WHERE seq < 9');
    const scan = new RevokedScan(0, 2);
    const found = [];
    while (scan.query) {
      const page = await store.select(scan.query);
      found.push(...page);
      scan.advance(page);
    }
    assert.is(found.length, 27);
    assert.equal(found, await store.select({ kind: 'certificate', state: 'revoked', limit: 99 }));
  },
};

const METERED: Cases = {
  'five times the history changes no result, and does not double what is read': async (
    database,
  ) => {
    await addCertificates(database, SITE, 0, RECENT);
    const baseline = [];
    for (const [what, task] of Object.entries(DAILY_TASKS)) {
      baseline.push({ what, task, before: await measure(database, task) });
    }
    await addCertificates(database, SITE, RECENT, OLD);
    const growing: string[] = [];
    for (const { what, task, before } of baseline) {
      const { found, reads } = await measure(database, task);
      assert.is(found, before.found, what);
      if (!(reads < 2 * before.reads)) growing.push(`${what}: ${before.reads}, then ${reads}`);
    }
    assert.equal(growing, []);
  },
};

const LARGE_SITE = { hosts: 20_000, revokedEvery: 101 };
/** From then on, a tenth of its certificates expire soon enough to be candidates for a renewal. */
const EARLY_MS = NOW - 13.9 * DAY_MS;
const NAMES = Array.from({ length: LONG_LIST }, (_, at) => `name:host${at}.example.com`);

const BATCHES: { readonly [what: string]: Task } = {
  'the latest certificates of some names': async (reader) => {
    const hits = await queryHits(reader, latestWithTerms(NAMES, 'TRUE', reader), [...NAMES, NOW]);
    const serials = hits.map(({ id }) => id);
    return (await loadRecords(reader, 'certificate', serials)).size;
  },
  'the certificates that expire first': async (reader) =>
    (await scanUnrenewed(reader, EARLY_MS)).candidates.length,
};

for (const host of [POSTGRES, MARIADB]) {
  suiteOn(host, 'query plans', (test) => {
    const statistics = { 'up-to-date': true, missing: false };
    for (const [state, isAnalyzed] of Object.entries(statistics)) {
      test(`with ${state} planner statistics, a batch reads little more than it returns`, async () => {
        const database = await open(await host.create());
        try {
          await fillLargeSite(database, isAnalyzed);
          for (const [what, task] of Object.entries(BATCHES)) {
            const { found, reads } = await measure(database, task);
            assert.ok(found > 0 && reads < 10 * found, `${what} read ${reads} rows for ${found}`);
          }
        } finally {
          await database.close();
        }
      });
    }
  }).run();
}

async function fillLargeSite(database: Database, isAnalyzed: boolean): Promise<void> {
  const isPostgres = database.reader.dialect === 'postgres';
  const option = isPostgres ? 'SET (autovacuum_enabled = off)' : 'STATS_AUTO_RECALC = 0';
  for (const table of ['records', 'search_terms'])
    await database.exec(`ALTER TABLE ${table} ${option}`);
  const exec = async (sql: string) =>
    (isAnalyzed || !sql.includes('ANALYZE')) && database.exec(sql);
  await addCertificates({ ...database, exec }, LARGE_SITE, 0, LARGE_SITE.hosts);
}

if (NO_PROC !== undefined) skip(test, 'counting the reads of daily work', NO_PROC);
onEachDatabase('history', { ...SCANS, ...(NO_PROC === undefined && METERED) }).run();
test.run();
