// Runs search tests on SQLite, PostgreSQL and MariaDB, and builds the records for them.
// Invariant: each case starts with an empty database.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Callback, suite } from 'uvu';
import type { StoredRecord } from '../../../../../core/crdt/record.ts';
import { SCHEMA } from '../../../../../core/modules.ts';
import { holderSpec, type IssuedSample } from '../../../../../core/testing/holder-spec.ts';
import type { Reader } from '../../../../../io/store/reader.ts';
import { connectSqlite } from '../../../../../io/store/sql/sqlite-driver.ts';
import { readSqlite } from '../../../../../io/store/sql/sqlite-reader.ts';
import type { Store } from '../../../../../io/store/store.ts';
import { readSqliteInProcess } from '../../../../../io/store/testing/in-process-reader.ts';
import { MARIADB, POSTGRES, suiteOn } from '../../../../../io/store/testing/test-database.ts';
import { tempDir } from '../../../../../io/testing/temp-dir.ts';
import type { OperatorSide } from '../../../../node/engine.ts';
import { openReader, openStore } from '../../../../node/store.ts';

export interface Database {
  readonly url: string;
  readonly store: Store;
  readonly reader: Reader;
  /** Counts the changes that `write` and `clear` make, as a running node would. */
  readonly node: Pick<OperatorSide, 'records' | 'changeCount' | 'addTerms'>;
  /** Commits records through the store, in one batch. */
  write(...records: readonly StoredRecord[]): Promise<void>;
  /** Runs a statement behind the store's back. */
  exec(sql: string): Promise<unknown>;
  clear(): Promise<void>;
}

export type Cases = { readonly [title: string]: (database: Database) => Promise<void> };

interface Location {
  readonly url: string;
  sql(text: string): Promise<unknown>;
  dispose(): Promise<void>;
}

/** A suite for each database. The caller runs them. */
export function onEachDatabase(what: string, cases: Cases): { run(): void } {
  const sqlite = suite(`sqlite: ${what}`);
  sqlite.after(define(sqlite, createSqlite, cases));
  const servers = [POSTGRES, MARIADB].map((host) => {
    let close = async (): Promise<void> => {};
    const tests = suiteOn(host, what, (test) => {
      close = define(test, host.create, cases);
    });
    tests.after(close);
    return tests;
  });
  return {
    run: () => {
      for (const tests of [sqlite, ...servers]) tests.run();
    },
  };
}

/** The cases share one database, which the first of them creates. Returns what closes it. */
function define(
  test: (title: string, run: Callback) => void,
  create: () => Promise<Location>,
  cases: Cases,
): () => Promise<void> {
  let opened: ReturnType<typeof open> | undefined;
  for (const [title, run] of Object.entries(cases)) {
    test(title, async () => {
      opened ??= create().then((location) => open(location, readSqliteInProcess));
      const database = await opened;
      await database.clear();
      await run(database);
    });
  }
  return async () => (await opened)?.close();
}

/** By default it searches SQLite as a node does, which the benchmarks measure. */
export async function open({ url, sql, dispose }: Location, read = readSqlite) {
  const config = { url, maxConnections: 1, requireTls: false, readSqlite: read };
  const store = await openStore(SCHEMA, config, { mustExist: false });
  const reader = openReader(config);
  const changes = new Map<string, number>();
  const changeCount = (kind: string): number => changes.get(kind) ?? 0;
  const addTerms: OperatorSide['addTerms'] = async (kind, terms) => {
    await store.commit({ records: [], forget: [], meta: new Map(), terms });
    changes.set(kind, changeCount(kind) + 1);
  };
  return {
    url,
    store,
    reader,
    node: { records: store, changeCount, addTerms },
    write: async (...records: readonly StoredRecord[]) => {
      await store.commit({ records, forget: [], meta: new Map() });
      for (const { kind } of records) changes.set(kind, changeCount(kind) + 1);
    },
    exec: sql,
    clear: async () => {
      for (const table of ['records', 'search_terms']) await sql(`DELETE FROM ${table}`);
      for (const [kind, count] of changes) changes.set(kind, count + 1);
    },
    close: async () => {
      await reader.close();
      await store.close();
      await dispose();
    },
  };
}

/** A new database on the test server with this URL, or in SQLite without one. */
export function createOn(serverUrl: string | undefined): Promise<Location> {
  const host = [POSTGRES, MARIADB].find(({ url }) => url !== undefined && url === serverUrl);
  return host?.create() ?? createSqlite();
}

export async function createSqlite(): Promise<Location> {
  const directory = tempDir();
  const file = join(directory, 'akamu.db');
  return {
    url: `sqlite://${file}`,
    sql: async (text) => {
      const database = connectSqlite(file, 30_000);
      try {
        // A bulk insert is slow unless the indexes fit in the cache: up to 256 MiB.
        database.exec('PRAGMA cache_size = -262144');
        database.exec(text);
      } finally {
        database.close();
      }
    },
    // A benchmark's database is too large to keep until the process exits.
    dispose: async () => rmSync(directory, { recursive: true }),
  };
}

/** Counts the rows that pass through a reader, and its queries, as a measure of work. */
export function counting(reader: Reader): Reader & { count: number; queries: number } {
  const counted = {
    count: 0,
    queries: 0,
    dialect: reader.dialect,
    close: () => reader.close(),
    rows: async (...question: Parameters<Reader['rows']>) => {
      const rows = await reader.rows(...question);
      counted.queries++;
      counted.count += rows.length;
      return rows;
    },
  };
  return counted;
}

export const HOUR = 3_600_000;
export const NOW = Date.UTC(2027, 0, 31, 12);

export interface Sample {
  readonly names: readonly string[];
  /** Start and end of the validity period, in hours from `NOW`. */
  readonly from: number;
  readonly to: number;
  readonly ca?: string;
  readonly account?: string;
  readonly operator?: string;
  readonly enrollment?: string | undefined;
  readonly der?: string;
  readonly sender?: { readonly from: string };
  /** In place of `names`, which are DNS names. */
  readonly identifiers?: readonly { readonly type: string; readonly value: string }[];
  /** Without it, the certificate is from before 0.7. */
  readonly renews?: readonly string[];
  readonly isRevoked?: boolean;
  /** The ID of its STAR order. */
  readonly renewalOf?: string;
  /** The recall's name, and when it started, in hours from `NOW`, and its further members. */
  readonly recall?: readonly [id: string, at: number, terms?: object];
}

export function certificateOf(seq: number, sample: Sample): StoredRecord {
  const { names, from, to, ca = 'default', account = 'ann', isRevoked, recall } = sample;
  const value = {
    ca,
    account,
    order: 'o',
    spkiHash: 'k',
    der: sample.der ?? 'MIIB',
    ...(sample.operator !== undefined && { operator: sample.operator }),
    ...(sample.renewalOf !== undefined && { renewalOf: sample.renewalOf }),
    ...(sample.enrollment && { enrollment: sample.enrollment }),
    ...(sample.renews && { renews: sample.renews }),
    ...(sample.sender && { sender: sample.sender }),
    identifiers: sample.identifiers ?? names.map((name) => ({ type: 'dns', value: name })),
    notBeforeMs: NOW + Math.round(from * HOUR),
    notAfterMs: NOW + Math.round(to * HOUR),
  };
  const recalled = recall && {
    id: recall[0],
    atMs: NOW + recall[1] * HOUR,
    reason: 4,
    ...recall[2],
  };
  return {
    kind: 'certificate',
    id: `${seq}`.padStart(6, '0'),
    dot: { origin: 'n.1', seq },
    fields: {
      made: { at: 'stamp', value },
      status: isRevoked ? 'revoked' : 'valid',
      ...(recalled && { recall: { at: 'stamp', value: recalled } }),
    },
  };
}

/** A certificate with a real subject. By default it is overdue, and later ones have higher numbers. */
export function issuedTo(seq: number, account: string, sample: IssuedSample & Partial<Sample>) {
  const period = { from: seq / 100 - 900, to: seq / 100 + 9 };
  return certificateOf(seq, { names: [], ...period, ...sample, ...holderSpec(account, sample) });
}
