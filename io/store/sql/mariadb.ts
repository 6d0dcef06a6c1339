// The MariaDB store: SQL statements over one connection. A commit's statements are pipelined, and
// COMMIT is sent only once all of them have succeeded.
// Invariant: text compares bytewise (utf8mb4_nopad_bin).

import type { Connection } from 'mariadb';
import type { Selection } from '../../../core/crdt/columns.ts';
import type { RecordKey } from '../../../core/crdt/record.ts';
import type { Schema } from '../../../core/crdt/schema.ts';
import type { Changes } from '../changes.ts';
import type { DatabaseServer } from '../database-url.ts';
import { type Cell, type FoundRow, ROW_CELLS, TERM_CELLS } from '../row.ts';
import type { Store } from '../store.ts';
import { conditionsOf, isIndexedState, orderOf, RECORD_COLUMNS, termHits } from './conditions.ts';
import { connectMariadb, explainMariadb, type Link, prepareMariadb } from './mariadb-open.ts';
import { openServerStore } from './server-store.ts';
import {
  type Connector,
  chunk,
  estimateRowSize,
  type ServerOptions,
  type Session,
} from './session.ts';

export const ROWS_PER_STATEMENT = 500;
/** Beyond a thousand the server would turn the list into a table and join it. */
export const KEYS_PER_STATEMENT = 500;

const ON_CONFLICT = `ON DUPLICATE KEY UPDATE
  origin = VALUES(origin), seq = VALUES(seq), owner = VALUES(owner), name = VALUES(name),
  state = VALUES(state), expires_ms = VALUES(expires_ms), fields = VALUES(fields)`;
const AFTER = `SELECT ${RECORD_COLUMNS} FROM records
  WHERE origin = ? AND seq > ? ORDER BY seq, kind, id LIMIT ?`;

const KIND_AFTER = 'SELECT kind FROM records WHERE kind > ? ORDER BY kind LIMIT 1';

/** Opens the database. Rejects with a `StoreError` that names the remedy. */
export function openMariadb(
  schema: Schema,
  server: DatabaseServer,
  options: ServerOptions = {},
): Promise<Store> {
  return openServerStore(schema, mariadbConnector(server, options), options.maxConnections ?? 1);
}

export function mariadbConnector(server: DatabaseServer, options: ServerOptions = {}): Connector {
  return {
    openWriter: async (onLost) => {
      const link = await connectMariadb(server, options, onLost);
      await prepareMariadb(link, server, options);
      return new MariadbSession(link, server);
    },
    openReader: async (onLost) =>
      new MariadbSession(await connectMariadb(server, options, onLost), server),
  };
}

class MariadbSession implements Session {
  readonly #connection: Connection;
  readonly #cut: () => void;
  readonly #server: DatabaseServer;

  constructor({ connection, cut }: Link, server: DatabaseServer) {
    this.#connection = connection;
    this.#cut = cut;
    this.#server = server;
  }

  async commit({ rows, terms, stale, outdated, forget, put, drop }: Changes): Promise<void> {
    const sent: Promise<unknown>[] = [this.#query('BEGIN')];
    for (const part of chunk(rows, ROWS_PER_STATEMENT, estimateRowSize)) {
      const values = tuples(part.length, ROW_CELLS);
      const sql = `INSERT INTO records (kind, id, origin, seq, owner, name, state, expires_ms, fields)
        VALUES ${values} ${ON_CONFLICT}`;
      sent.push(this.#query(sql, part.flat()));
    }
    for (const part of chunk(terms, ROWS_PER_STATEMENT)) {
      const sql = `INSERT IGNORE INTO search_terms VALUES ${tuples(part.length, TERM_CELLS)}`;
      sent.push(this.#query(sql, part.flat()));
    }
    for (const part of chunk(stale, KEYS_PER_STATEMENT)) {
      const keys = part.map(() => '(term = ? AND at_ms = ? AND id = ?)').join(' OR ');
      sent.push(this.#query(`DELETE FROM search_terms WHERE ${keys}`, part.flat()));
    }
    for (const entry of outdated) {
      sent.push(this.#query('DELETE FROM search_terms WHERE term = ? AND at_ms < ?', [...entry]));
    }
    for (const [kind, ids] of byKind(forget)) {
      const sql = `DELETE FROM records WHERE kind = ? AND id IN ${tuples(1, ids.length)}`;
      sent.push(this.#query(sql, [kind, ...ids]));
    }
    for (const part of chunk(put, ROWS_PER_STATEMENT, ([, value]) => value.length)) {
      const sql = `INSERT INTO meta (\`key\`, value) VALUES ${tuples(part.length, 2)}
        ON DUPLICATE KEY UPDATE value = VALUES(value)`;
      sent.push(this.#query(sql, part.flat()));
    }
    for (const keys of chunk(drop, KEYS_PER_STATEMENT)) {
      sent.push(this.#query(`DELETE FROM meta WHERE \`key\` IN ${tuples(1, keys.length)}`, keys));
    }
    await Promise.all(sent);
    await this.#query('COMMIT');
  }

  async load(keys: readonly RecordKey[]): Promise<FoundRow[]> {
    const found = byKind(keys).map(([kind, ids]) => {
      const sql = `SELECT ${RECORD_COLUMNS} FROM records
        WHERE kind = ? AND id IN ${tuples(1, ids.length)}`;
      return this.#query(sql, [kind, ...ids]);
    });
    return (await Promise.all(found)).flat() as FoundRow[];
  }

  async select(selection: Selection): Promise<FoundRow[]> {
    const conditions = conditionsOf(selection);
    const where = conditions.map(({ column, operator }) => `${column} ${operator} ?`);
    const hits = termHits(selection);
    const parameters = [...(hits?.parameters ?? []), ...conditions.map(({ value }) => value)];
    const source =
      hits === undefined
        ? `records ${hintFor(selection)}`
        : `(${hits.sql}) hits STRAIGHT_JOIN records FORCE INDEX (PRIMARY) ON id = hit`;
    const sql = `SELECT ${RECORD_COLUMNS} FROM ${source}
      WHERE ${where.join(' AND ')} ORDER BY ${hits === undefined ? orderOf(selection) : 'hit'} LIMIT ?`;
    return (await this.#query(sql, [...parameters, selection.limit])) as FoundRow[];
  }

  async after(origin: string, seq: number, limit: number): Promise<FoundRow[]> {
    return (await this.#query(AFTER, [origin, seq, limit])) as FoundRow[];
  }

  async meta(): Promise<[string, string][]> {
    return (await this.#query('SELECT `key`, value FROM meta')) as [string, string][];
  }

  async query(sql: string, values: readonly Cell[]): Promise<Cell[][]> {
    const result = await this.#query(sql, values);
    if (!sql.startsWith('BEGIN NOT ATOMIC')) return result as Cell[][];
    // A compound statement returns a result set for each SELECT that it ran, and then its status.
    return Array.isArray(result) ? result.slice(0, -1).flat() : [];
  }

  async freeze(): Promise<void> {
    await this.#query('SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ');
    await this.#query('START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY');
  }

  async kindAfter(kind: string): Promise<string | undefined> {
    const rows = await this.#query(KIND_AFTER, [kind]);
    return (rows as string[][])[0]?.[0];
  }

  async check(): Promise<void> {
    await this.#query('SELECT count(*) FROM migrations');
  }

  async end(): Promise<void> {
    // Releases the lock sooner than closing the connection would.
    await this.#connection.query('DO RELEASE_ALL_LOCKS()');
    await this.#connection.end();
  }

  destroy(): void {
    this.#cut();
  }

  async #query(sql: string, values: readonly unknown[] = []): Promise<unknown> {
    try {
      return await this.#connection.query(sql, values);
    } catch (error) {
      throw explainMariadb(this.#server, error);
    }
  }
}

/** `(?,?),(?,?)` */
function tuples(count: number, size: number): string {
  const tuple = `(${'?,'.repeat(size).slice(0, -1)})`;
  return `${tuple},`.repeat(count).slice(0, -1);
}

/** Groups ids by kind and splits them into chunks, so that each is one index range scan. */
function byKind(keys: readonly RecordKey[]): (readonly [kind: string, ids: string[]])[] {
  const kinds = new Map<string, Set<string>>();
  for (const { kind, id } of keys) kinds.getOrInsert(kind, new Set()).add(id);
  return [...kinds].flatMap(([kind, ids]) =>
    chunk([...ids], KEYS_PER_STATEMENT).map((part) => [kind, part] as const),
  );
}

/** Forces an index so that no plan depends on statistics. The default is the primary key. */
function hintFor({ owner, state, expiresBeforeMs }: Selection): string {
  if (owner !== undefined) return 'FORCE INDEX (records_by_owner)';
  if (isIndexedState(state)) return 'FORCE INDEX (records_by_state)';
  return expiresBeforeMs === undefined ? '' : 'FORCE INDEX (records_by_expiry)';
}
