// What an operator can rely on in every SQL database: the views, and the refusal of a newer schema.
// Invariant: a case knows its database only through the fixture and the dialect.

import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import type { Json } from '../../../core/lib/json.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { MIGRATIONS } from '../sql/schema.ts';
import { StoreError } from '../store.ts';
import { batchOf, sampleRecord } from './samples.contract.ts';
import type { TestDatabase } from './test-database.ts';

export type SqlFixture = Pick<TestDatabase, 'open' | 'sql'>;

/** How one database's SQL differs from the others'. */
export interface Dialect {
  /** Its views show NULL for a value of the wrong type, and for a time before 1970. */
  readonly isStrict: boolean;
  daysFromNow(days: number): string;
  /** As UTC text, to the second. */
  timeText(column: string): string;
}

type SchemaCase = (database: SqlFixture, dialect: Dialect) => Promise<void>;

const TIME_COLUMN = /^(?:not_before|not_after|revoked_at|created|finalized|validated|expires)$/;
const CREATED_MS = Date.UTC(2026, 0, 1);
const EXPIRES_MS = CREATED_MS + DAY_MS;
const IDENTIFIER = { type: 'dns', value: 'h.example' };
const CREATION = { account: 'ann', createdMs: CREATED_MS, expiresMs: EXPIRES_MS };

export const SCHEMA_CASES: { readonly [title: string]: SchemaCase } = {
  async 'a database from a newer version is rejected with a remedy, and left untouched'(database) {
    await fill(database, []);
    const next = MIGRATIONS.length + 1;
    await database.sql(`UPDATE migrations SET version = ${next} WHERE version = ${next - 1}`);
    await database.sql('DROP VIEW node_keys');
    await database.sql("CREATE VIEW node_keys AS SELECT 'later' AS name");
    const error = await database.open().catch((reason: unknown) => reason);
    assert.ok(error instanceof StoreError);
    assert.is(error.fault, 'newer');
    assert.match(
      error.message,
      `has schema version ${next}, but this Akamu supports up to ${MIGRATIONS.length}`,
    );
    assert.match(error.message, 'restore a backup');
    assert.equal(await select(database, 'max(version), count(*) FROM migrations'), [
      [`${next}`, `${next - 1}`],
    ]);
    assert.equal(await select(database, '* FROM node_keys'), [['later']]);
  },

  async 'a record of odd shape does not break the views'(database, { isStrict }) {
    let deep: Json = 1;
    for (let level = 0; level < 500; level += 1) deep = [deep];
    await fill(database, [
      sampleRecord('certificate', 'a', 1, {}),
      sampleRecord('certificate', 'b', 1, { made: 'text', revocation: [1] }),
      certificate('c', 1e300),
      certificate('d', -1),
      certificate('e', DAY_MS, { revocation: at({ atMs: 'soon', reason: { a: 1 } }) }),
      certificate('f', DAY_MS, { blob: 'nul\0 and \ud800, and a text that says \\u0000' }),
      certificate('g', DAY_MS, { deep }),
    ]);
    assert.is((await select(database, '* FROM certificates')).length, 7);
    const expiries = await select(database, 'not_after_ms FROM certificates ORDER BY serial');
    assert.equal(expiries.flat(), [null, null, 1e300, -1, DAY_MS, DAY_MS, DAY_MS].map(cellText));
    const serialsWhere = async (condition: string) => {
      const rows = await select(database, `serial FROM certificates WHERE ${condition}`);
      return rows.flat().sort().join('');
    };
    assert.is(await serialsWhere('not_after IS NULL'), isStrict ? 'abcd' : 'abc');
    for (const column of ['revoked_at', 'revoked_at_ms', 'revocation_reason']) {
      assert.is(await serialsWhere(`${column} IS NOT NULL`), isStrict ? '' : 'e', column);
    }
    assert.match(await serialsWhere("der = 'MIIB'"), 'f', 'an odd field must not hide the others');
  },

  async 'a plain SELECT finds the certificates that expire this week'(database, { daysFromNow }) {
    const nowMs = Date.now();
    const revocation = at({ atMs: nowMs, reason: 4 });
    await fill(database, [
      certificate('expired', nowMs - DAY_MS),
      certificate('soon', nowMs + 2 * DAY_MS),
      certificate('revoked', nowMs + 3 * DAY_MS, { status: 'revoked', revocation }),
      certificate('later', nowMs + 8 * DAY_MS),
    ]);
    const byTime = `serial FROM certificates
      WHERE not_after BETWEEN ${daysFromNow(0)} AND ${daysFromNow(7)} AND status = 'valid'`;
    assert.equal(await select(database, byTime), [['soon']]);
    const byMs = `serial FROM certificates
      WHERE not_after_ms < ${nowMs + 7 * DAY_MS} ORDER BY not_after_ms`;
    assert.equal(await select(database, byMs), [['expired'], ['soon'], ['revoked']]);
  },

  async 'the certificates view shows every attribute, with times as UTC and ms'(database, dialect) {
    const revokedMs = Date.UTC(2026, 0, 2, 3, 4, 5);
    const notAfterMs = Date.UTC(2026, 2, 1);
    const revocation = at({ atMs: revokedMs, reason: 1 });
    await fill(database, [certificate('0a', notAfterMs, { status: 'revoked', revocation })]);
    const expected = {
      serial: '0a',
      names: '0a.example',
      account: 'ann',
      order_id: 'o1',
      ca: 'root',
      status: 'revoked',
      not_before: '2025-12-01 00:00:00',
      not_after: '2026-03-01 00:00:00',
      not_before_ms: notAfterMs - 90 * DAY_MS,
      not_after_ms: notAfterMs,
      revoked_at: '2026-01-02 03:04:05',
      revoked_at_ms: revokedMs,
      revocation_reason: 1,
      spki_hash: null,
      der: 'MIIB',
      profile: 'web',
    };
    await assertOnlyRow(database, dialect, 'certificates', expected);
    const [row] = await select(database, '* FROM certificates');
    assert.is(row?.length, Object.keys(expected).length);
  },

  async 'the view shows the effective revocation reason, even if it was raised later'(database) {
    const revocation = at({ atMs: 5, reason: 4 });
    const compromise = at({ atMs: 6 });
    await fill(database, [
      certificate('a', DAY_MS, { revocation }),
      certificate('b', DAY_MS, { revocation, compromise }),
      certificate('c', DAY_MS, { compromise }),
    ]);
    const reasons = await select(database, 'revocation_reason FROM certificates ORDER BY serial');
    assert.equal(reasons.flat(), ['4', '1', '1']);
  },

  async 'orders, accounts and authorizations read as tables'(database, dialect) {
    const order = { identifiers: [IDENTIFIER], authorizations: ['z'], ca: 'root', profile: 'web' };
    await fill(database, [
      sampleRecord('order', 'o', 1, {
        made: at({ ...CREATION, ...order }),
        status: 'valid',
        csr: at({ csr: 'AA', atMs: CREATED_MS + 1_000 }),
        certificate: at({ serial: '0a' }),
      }),
      sampleRecord('account', 'ann', 2, {
        made: at({ createdMs: CREATED_MS }),
        status: 'valid',
        key: at({ jwk: {}, thumbprint: 'tp' }),
        contact: at(['mailto:a@h.example']),
      }),
      sampleRecord('authorization', 'z', 3, {
        made: at({ ...CREATION, identifier: IDENTIFIER, wildcard: true }),
        status: 'valid',
        'dns-01': 'valid',
        validated: at({ type: 'dns-01', atMs: CREATED_MS + 2_000 }),
      }),
    ]);
    await assertOnlyRow(database, dialect, 'orders', {
      id: 'o',
      names: 'h.example',
      account: 'ann',
      status: 'valid',
      ca: 'root',
      authorizations: '["z"]',
      certificate_serial: '0a',
      created: '2026-01-01 00:00:00',
      created_ms: CREATED_MS,
      finalized: '2026-01-01 00:00:01',
      finalized_ms: CREATED_MS + 1_000,
      expires: '2026-01-02 00:00:00',
      expires_ms: EXPIRES_MS,
      profile: 'web',
    });
    await assertOnlyRow(database, dialect, 'accounts', {
      id: 'ann',
      status: 'valid',
      thumbprint: 'tp',
      contact: '["mailto:a@h.example"]',
      created: '2026-01-01 00:00:00',
      created_ms: CREATED_MS,
    });
    const wildcards = "authorizations WHERE CAST(wildcard AS CHAR(4)) IN ('true', '1')";
    await assertOnlyRow(database, dialect, wildcards, {
      id: 'z',
      name: '*.h.example',
      account: 'ann',
      status: 'valid',
      http_01: null,
      dns_01: 'valid',
      validated_by: 'dns-01',
      validated: '2026-01-01 00:00:02',
      validated_ms: CREATED_MS + 2_000,
      expires: '2026-01-02 00:00:00',
    });
  },

  async "the node's keys read as a table, without its other metadata"(database) {
    const key = '{"public":"AA"}';
    await fill(database, [], { 'node-key/signing': key, node: 'n' });
    assert.equal(await select(database, 'name, value FROM node_keys'), [['signing', key]]);
  },
};

async function fill(
  database: SqlFixture,
  records: readonly StoredRecord[],
  metadata: { readonly [key: string]: string } = {},
): Promise<void> {
  const store = await database.open();
  await store.commit(batchOf(records, [], Object.entries(metadata)));
  await store.close();
}

async function assertOnlyRow(
  database: SqlFixture,
  { timeText }: Dialect,
  from: string,
  expected: { readonly [column: string]: Json },
): Promise<void> {
  const columns = Object.keys(expected).map((name) =>
    TIME_COLUMN.test(name) ? timeText(name) : name,
  );
  const rows = await select(database, `${columns.join()} FROM ${from}`);
  assert.equal(rows, [Object.values(expected).map(cellText)]);
}

/** Returns cells as text, because each driver has its own types for numbers and JSON. */
async function select(database: SqlFixture, query: string): Promise<(string | null)[][]> {
  const rows = await database.sql(`SELECT ${query}`);
  return rows.map((row) => row.map(cellText));
}

function cellText(cell: unknown): string | null {
  if (cell === null) return null;
  return typeof cell === 'object' ? JSON.stringify(cell) : String(cell);
}

function certificate(
  id: string,
  notAfterMs: number,
  more: StoredRecord['fields'] = {},
): StoredRecord {
  const made = at({
    ca: 'root',
    order: 'o1',
    account: 'ann',
    identifiers: [{ type: 'dns', value: `${id}.example` }],
    der: 'MIIB',
    profile: 'web',
    notBeforeMs: notAfterMs - 90 * DAY_MS,
    notAfterMs,
  });
  return sampleRecord('certificate', id, 1, { made, status: 'valid', ...more });
}

function at(value: Json): Json {
  return { at: [1, 0, 'node'], value };
}
