// Search terms are written with their record, or backfilled by a migration from an older schema.
// Both must give the same result in every database.

import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import type { Json } from '../../../core/lib/json.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import type { Store } from '../store.ts';
import { batchOf, sampleRecord } from '../testing/samples.contract.ts';
import { MARIADB, POSTGRES, suiteOn } from '../testing/test-database.ts';
import { openSqlite } from './sqlite.ts';
import { connectSqlite } from './sqlite-driver.ts';

function at(value: Json): Json {
  return { at: 'stamp', value };
}

function certificate(
  id: string,
  names: readonly string[],
  fields: StoredRecord['fields'] = {},
): StoredRecord {
  const identifiers = names.map((value) => ({ type: 'dns', value }));
  const spec = { account: 'Ann', identifiers, spkiHash: 'K', notBeforeMs: 1000, notAfterMs: 9000 };
  return sampleRecord('certificate', id, 1, { made: at(spec), status: 'valid', ...fields });
}

const RECORDS: readonly StoredRecord[] = [
  certificate('0a', ['a.example']),
  certificate('0b', ['*.a.example', 'b.example', 'c.example'], { status: 'revoked' }),
  certificate('0c', [`${'long.'.repeat(60)}example`]),
  sampleRecord('certificate', '0d', 1, { replaced: at('x') }),
  sampleRecord('account', 'Ann', 2, {
    made: at({ createdMs: 77 }),
    contact: at(['mailto:Ops@a.example', 'mailto:"x,y"@a.example']),
    key: at({ thumbprint: 'Tp' }),
  }),
  sampleRecord('account', 'Bob', 3, { made: at({ createdMs: 78 }) }),
  // As a malicious peer could send it.
  sampleRecord('account', 'Eve', 4, { made: at({ createdMs: 'soon' }) }),
];
const TERMS = 'SELECT term, at_ms, id FROM search_terms ORDER BY term, at_ms, id';
const FAILED = "SELECT id FROM search_terms WHERE term = 'failed:other'";

function failure(id: string, createdMs: number): StoredRecord {
  return sampleRecord('order', id, 1, { made: at({ createdMs }), status: 'invalid' });
}

/** A year ago, then today: repeated failures must not fill the database. */
async function failTwice(store: Store): Promise<void> {
  await store.commit(batchOf([failure('old', Date.now() - 365 * 86_400_000)]));
  await store.commit(batchOf([failure('new', Date.now())]));
}

/** Neither a stored certificate nor one from the same batch may leave terms behind. */
async function pruneTwo(store: Store): Promise<void> {
  const [stored, late] = [certificate('0e', ['e.example']), certificate('0f', ['f.example'])];
  await store.commit(batchOf([stored]));
  await store.commit(batchOf([late], [stored, late]));
}

/** Revert to the older schema. */
const BEFORE = ['DROP TABLE search_terms', 'DELETE FROM migrations WHERE version >= 5'];

function plain(rows: readonly (readonly unknown[])[]): string[] {
  return rows.map(([term, atMs, id]) => `${term} ${Number(atMs)} ${id}`);
}

function judge(written: readonly string[], filled: readonly string[]): void {
  assert.is(written.length, 23);
  assert.ok(written.includes('name:*.a.example 9000 0b'));
  assert.ok(written.includes('contact:mailto:ops@a.example 77 Ann'));
  assert.equal(filled, written);
}

test('SQLite: a migration backfills the same search terms that writes produce', async () => {
  const file = join(tempDir(), 'x.db');
  const look = (statements: readonly string[] = []): string[] => {
    const database = connectSqlite(file);
    try {
      for (const statement of statements) database.exec(statement);
      return statements.length > 0 ? [] : plain(database.prepare(TERMS).all());
    } finally {
      database.close();
    }
  };
  const store = await openSqlite(SCHEMA, file);
  await failTwice(store);
  const database = connectSqlite(file);
  assert.equal(database.prepare(FAILED).all(), [['new']]);
  database.exec('DELETE FROM search_terms');
  database.close();
  await store.commit(batchOf(RECORDS));
  await store.commit(batchOf(RECORDS));
  await pruneTwo(store);
  await store.close();
  const written = look();
  look(BEFORE);
  await (await openSqlite(SCHEMA, file)).close();
  judge(written, look());
});

test.run();

for (const host of [POSTGRES, MARIADB]) {
  suiteOn(host, 'search terms', (define) => {
    define('a migration backfills the same search terms that writes produce', async () => {
      const database = await host.create();
      try {
        const store = await database.open();
        await failTwice(store);
        assert.equal(await database.sql(FAILED), [['new']]);
        await database.sql('DELETE FROM search_terms');
        await store.commit(batchOf(RECORDS));
        await store.commit(batchOf(RECORDS));
        await pruneTwo(store);
        await store.close();
        const written = plain(await database.sql(TERMS));
        for (const statement of BEFORE) await database.sql(statement);
        await (await database.open()).close();
        judge(written, plain(await database.sql(TERMS)));
      } finally {
        await database.dispose();
      }
    });
  }).run();
}
