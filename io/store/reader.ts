// Runs operators' queries on a separate database connection, so that a slow search does not delay
// issuance. The connection is opened on demand and closed when idle.
// Invariant: read-only; a query sees every write that was acknowledged before it.
// Never here: SQL, or anything specific to one database.

import type { Cell } from './row.ts';
import type { Dialect } from './sql/views.ts';
import { StoreError } from './store.ts';

export type Rows = readonly (readonly Cell[])[];

/** A read-only connection. `?` in the SQL is a positional placeholder. */
export interface Connection {
  query(sql: string, values: readonly Cell[]): Promise<Rows>;
  /** Aborts the query in flight. */
  close(): Promise<void>;
}

export interface Reader {
  readonly dialect: Dialect;
  rows(sql: string, values?: readonly Cell[]): Promise<Rows>;
  close(): Promise<void>;
}

/** A bulk revocation, tabs and scripts may query at once; beyond this, callers are told to retry. */
export const MAX_WAITING = 96;
const IDLE_MS = 60_000;

/** Runs queries one at a time. Rejects with a `StoreError`. */
export class ReaderOnDemand implements Reader {
  readonly dialect: Dialect;
  readonly #open: () => Promise<Connection>;
  readonly #idleMs: number;
  #connection: Promise<Connection> | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;
  #idle: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(dialect: Dialect, open: () => Promise<Connection>, idleMs: number = IDLE_MS) {
    this.dialect = dialect;
    this.#open = open;
    this.#idleMs = idleMs;
  }

  rows(sql: string, values: readonly Cell[] = []): Promise<Rows> {
    if (this.#isClosed) return Promise.reject(new StoreError('closed'));
    if (this.#waiting >= MAX_WAITING) return Promise.reject(new StoreError('overloaded'));
    clearTimeout(this.#idle);
    this.#waiting += 1;
    const answer = this.#last.then(() => this.#request(sql, values));
    this.#last = answer.then(
      () => this.#rest(),
      () => this.#rest(),
    );
    return answer;
  }

  /** Rejects the queries that have not finished. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#idle);
    await this.#drop();
    await this.#last;
  }

  async #request(sql: string, values: readonly Cell[]): Promise<Rows> {
    if (this.#isClosed) throw new StoreError('closed');
    this.#connection ??= this.#open();
    try {
      return await (await this.#connection).query(sql, values);
    } catch (error) {
      // The connection may be broken, so the next query opens a new one.
      await this.#drop();
      throw error;
    }
  }

  #rest(): void {
    this.#waiting -= 1;
    if (this.#waiting > 0 || this.#isClosed) return;
    this.#idle = setTimeout(() => void this.#drop(), this.#idleMs).unref();
  }

  async #drop(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.then((open) => open.close()).catch(() => {});
  }
}
