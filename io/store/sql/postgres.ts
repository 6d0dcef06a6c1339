// The PostgreSQL store: SQL statements over one connection. A commit is a single statement, so it
// is durable after one round trip and never leaves a partial transaction to clean up.
// Invariant: text compares bytewise (COLLATE "C").

import type pg from 'pg';
import type { Selection } from '../../../core/crdt/columns.ts';
import type { RecordKey } from '../../../core/crdt/record.ts';
import type { Schema } from '../../../core/crdt/schema.ts';
import type { Changes } from '../changes.ts';
import type { DatabaseServer } from '../database-url.ts';
import { type Cell, type FoundRow, ROW_CELLS, type Row, TERM_CELLS } from '../row.ts';
import type { Store, TermRow } from '../store.ts';
import { type Condition, conditionsOf, orderOf, RECORD_COLUMNS, termHits } from './conditions.ts';
import { connectPostgres, explainPostgres, preparePostgres } from './postgres-open.ts';
import { openServerStore } from './server-store.ts';
import {
  type Connector,
  chunk,
  estimateRowSize,
  type ServerOptions,
  type Session,
} from './session.ts';
import { INDEXED_CHARACTERS } from './tables.ts';

export const MAX_ROWS = 10_000;

// Each part takes arrays, one for each column, as its parameters.
const WRITE = `INSERT INTO records
  (kind, id, origin, seq, owner, name, state, expires_ms, fields)
  SELECT * FROM unnest($::text[], $::text[], $::text[], $::bigint[], $::text[], $::text[],
    $::text[], $::double precision[], $::text[])
  ON CONFLICT (kind, id) DO UPDATE SET
    origin = excluded.origin, seq = excluded.seq, owner = excluded.owner, name = excluded.name,
    state = excluded.state, expires_ms = excluded.expires_ms, fields = excluded.fields`;
const FIND = `INSERT INTO search_terms (term, at_ms, id)
  SELECT * FROM unnest($::text[], $::bigint[], $::text[]) ON CONFLICT DO NOTHING`;
const STALE = `DELETE FROM search_terms t
  USING unnest($::text[], $::bigint[], $::text[]) AS stale (term, at_ms, id)
  WHERE t.term = stale.term AND t.at_ms = stale.at_ms AND t.id = stale.id`;
const OUTDATED = 'DELETE FROM search_terms WHERE term = ANY ($::text[]) AND at_ms < $::bigint';
const FORGET = `DELETE FROM records USING unnest($::text[], $::text[]) AS gone (kind, id)
  WHERE records.kind = gone.kind AND records.id = gone.id`;
const PUT = `INSERT INTO meta (key, value) SELECT * FROM unnest($::text[], $::text[])
  ON CONFLICT (key) DO UPDATE SET value = excluded.value`;
const DROP = 'DELETE FROM meta WHERE key = ANY ($::text[])';

const LOAD = `SELECT records.kind, records.id, origin, seq, fields
  FROM unnest($1::text[], $2::text[]) AS asked (kind, id)
  JOIN records ON records.kind = asked.kind AND records.id = asked.id`;
const AFTER = `SELECT ${RECORD_COLUMNS} FROM records
  WHERE origin = $1 AND seq > $2 ORDER BY seq, kind, id LIMIT $3`;

const KIND_AFTER = 'SELECT kind FROM records WHERE kind > $1 ORDER BY kind LIMIT 1';

/**
 * Without planner statistics, a search reads a whole index for each batch. They can be missing after
 * pg_upgrade, or date from before an import. The first 100 pages of a table need none.
 */
const ANALYZE_IF_UNKNOWN = `DO $$ BEGIN
  IF EXISTS (SELECT FROM pg_class c
    WHERE oid IN (to_regclass('records'), to_regclass('search_terms'))
      AND pg_relation_size(oid) / current_setting('block_size')::int > 100 + CASE WHEN EXISTS
        (SELECT FROM pg_stats WHERE schemaname = current_schema() AND tablename = c.relname)
        THEN 2 * relpages::bigint ELSE 0 END)
  THEN ANALYZE (SKIP_LOCKED) records, search_terms;
  END IF;
END $$`;

/** Opens the database. Rejects with a `StoreError` that names the remedy. */
export function openPostgres(
  schema: Schema,
  server: DatabaseServer,
  options: ServerOptions = {},
): Promise<Store> {
  return openServerStore(schema, postgresConnector(server, options), options.maxConnections ?? 1);
}

export function postgresConnector(server: DatabaseServer, options: ServerOptions = {}): Connector {
  return {
    openWriter: async (onLost) => {
      const client = await connectPostgres(server, options, onLost);
      await preparePostgres(client, server, options);
      return new PostgresSession(client, server);
    },
    openReader: async (onLost) => {
      const client = await connectPostgres(server, options, onLost);
      // If this fails, searches are only slower.
      await client.query(ANALYZE_IF_UNKNOWN).catch(() => {});
      return new PostgresSession(client, server);
    },
  };
}

class PostgresSession implements Session {
  readonly #client: pg.Client;
  readonly #server: DatabaseServer;

  constructor(client: pg.Client, server: DatabaseServer) {
    this.#client = client;
    this.#server = server;
  }

  async commit(changes: Changes): Promise<void> {
    const [first = [], ...others] = chunk(changes.rows, MAX_ROWS, estimateRowSize);
    if (others.length === 0) {
      await this.#write({ ...changes, rows: first });
      return;
    }
    await this.#query('BEGIN');
    for (const rows of others) await this.#write({ rows });
    await this.#write({ ...changes, rows: first });
    await this.#query('COMMIT');
  }

  async load(keys: readonly RecordKey[]): Promise<FoundRow[]> {
    return this.#find(LOAD, [keys.map(({ kind }) => kind), keys.map(({ id }) => id)]);
  }

  async select(selection: Selection): Promise<FoundRow[]> {
    const { sql, parameters } = selectionSql(selection);
    return this.#find(sql, parameters);
  }

  async after(origin: string, seq: number, limit: number): Promise<FoundRow[]> {
    return this.#find(AFTER, [origin, seq, limit]);
  }

  async meta(): Promise<[string, string][]> {
    return (await this.#query('SELECT key, value FROM meta')) as [string, string][];
  }

  async query(sql: string, values: readonly Cell[]): Promise<Cell[][]> {
    return (await this.#query(numberPlaceholders(sql), values)) as Cell[][];
  }

  async freeze(): Promise<void> {
    await this.#query('BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY');
  }

  async kindAfter(kind: string): Promise<string | undefined> {
    return (await this.#query(KIND_AFTER, [kind]))[0]?.[0] as string | undefined;
  }

  async check(): Promise<void> {
    await this.#query('SELECT count(*) FROM migrations');
  }

  async end(): Promise<void> {
    await this.#client.end();
  }

  destroy(): void {
    // pg has no call that drops a connection immediately.
    this.#client.connection.stream.destroy();
  }

  /** Runs all parts as one statement. They share a snapshot, and no two touch the same row. */
  async #write(changes: Partial<Changes>): Promise<void> {
    const { rows, terms, stale, outdated, forget, put, drop } = changes;
    const parts: string[] = [];
    const parameters: unknown[] = [];
    const add = (sql: string, lists: readonly unknown[]): void => {
      parameters.push(...lists);
      let at = parameters.length - lists.length;
      parts.push(sql.replaceAll('$::', () => `$${++at}::`));
    };
    if (rows?.length) add(WRITE, columnsOf(rows, ROW_CELLS));
    if (terms?.length) add(FIND, columnsOf(terms, TERM_CELLS));
    if (stale?.length) add(STALE, columnsOf(stale, TERM_CELLS));
    if (outdated?.length) {
      const beforeMs = Math.min(...outdated.map(([, ms]) => ms));
      add(OUTDATED, [outdated.map(([term]) => term), beforeMs]);
    }
    if (forget?.length) add(FORGET, [forget.map(({ kind }) => kind), forget.map((k) => k.id)]);
    if (put?.length) add(PUT, [put.map(([key]) => key), put.map(([, value]) => value)]);
    if (drop?.length) add(DROP, [drop]);
    const last = parts.pop();
    if (last === undefined) return;
    const before = parts.map((sql, index) => `part${index} AS (${sql})`);
    const sql = before.length === 0 ? last : `WITH ${before.join(',\n')}\n${last}`;
    await this.#query(sql, parameters);
  }

  async #find(sql: string, parameters: readonly unknown[]): Promise<FoundRow[]> {
    const rows = await this.#query(sql, parameters);
    for (const row of rows) row[3] = Number(row[3]);
    return rows as FoundRow[];
  }

  async #query(text: string, values: readonly unknown[] = []): Promise<unknown[][]> {
    try {
      const name = names.getOrInsert(text, `akamu${names.size + 1}`);
      const query = { name, text, values: [...values], rowMode: 'array' };
      return ((await this.#client.query(query)) as unknown as { rows: unknown[][] }).rows;
    } catch (error) {
      throw explainPostgres(this.#server, error);
    }
  }
}

/** Prepared statement names, one per shape of selection or commit. */
const names = new Map<string, string>();

/** Rows turned into columns, as `unnest` takes them. */
function columnsOf(rows: readonly (Row | TermRow)[], count: number): unknown[][] {
  const columns: unknown[][] = Array.from({ length: count }, () => []);
  for (const row of rows) for (const [at, cell] of row.entries()) columns[at]!.push(cell);
  return columns;
}

function numberPlaceholders(sql: string): string {
  let at = 0;
  return sql.replaceAll('?', () => `$${++at}`);
}

function selectionSql(selection: Selection): { sql: string; parameters: unknown[] } {
  const hits = termHits(selection);
  const parameters: unknown[] = [...(hits?.parameters ?? [])];
  const where = conditionsOf(selection).flatMap((condition) => sqlOf(condition, parameters));
  parameters.push(selection.limit);
  const matches = `SELECT ${RECORD_COLUMNS} FROM records WHERE ${where.join(' AND ')}`;
  // The inner LIMIT keeps the planner from choosing a join that starts with the records.
  const ordered =
    hits === undefined
      ? `${matches} ORDER BY ${orderOf(selection)}`
      : `SELECT found.* FROM (${numberPlaceholders(hits.sql)}) hits,
        LATERAL (${matches} AND id = hit LIMIT 1) found ORDER BY hit`;
  return { sql: `${ordered} LIMIT $${parameters.length}`, parameters };
}

function sqlOf({ column, operator, value, isWord }: Condition, parameters: unknown[]): string[] {
  if (isWord) return [`${column} ${operator} '${value}'`];
  parameters.push(value);
  const sql = `${column} ${operator} $${parameters.length}`;
  if (column !== 'owner' && column !== 'name') return [sql];
  // Match the indexed prefix first, then the full text.
  const beginning = `left($${parameters.length}, ${INDEXED_CHARACTERS})`;
  return [`left(${column}, ${INDEXED_CHARACTERS}) = ${beginning}`, sql];
}
