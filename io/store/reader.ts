// What operators ask of a node's database: over a connection of its own, so that a search that takes
// a second keeps no certificate waiting. It is opened when somebody asks, and closed after a while.
// Invariant: nothing is written; what was acknowledged before a question is in its answer.
// Never here: SQL, which database it is.

import type { Cell } from './row.ts';
import { StoreError } from './store.ts';

export type Rows = readonly (readonly Cell[])[];

/** A connection that only reads. `?` in the SQL stands for the next value. */
export interface Connection {
  ask(sql: string, values: readonly Cell[]): Promise<Rows>;
  close(): Promise<void>;
}

export interface Reader {
  rows(sql: string, values?: readonly Cell[]): Promise<Rows>;
  close(): Promise<void>;
}

/** Several tabs and scripts may ask at once; more are told to come again. */
const MAX_WAITING = 32;
const IDLE_MS = 60_000;

/** Asks one question after the other. Rejects with a `StoreError`. */
export class ReaderOnDemand implements Reader {
  readonly #open: () => Promise<Connection>;
  readonly #idleMs: number;
  #connection: Promise<Connection> | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;
  #idle: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(open: () => Promise<Connection>, idleMs: number = IDLE_MS) {
    this.#open = open;
    this.#idleMs = idleMs;
  }

  rows(sql: string, values: readonly Cell[] = []): Promise<Rows> {
    if (this.#isClosed) return Promise.reject(new StoreError('closed'));
    if (this.#waiting >= MAX_WAITING) return Promise.reject(new StoreError('overloaded'));
    clearTimeout(this.#idle);
    this.#waiting += 1;
    const answer = this.#last.then(() => this.#ask(sql, values));
    this.#last = answer.then(
      () => this.#rest(),
      () => this.#rest(),
    );
    return answer;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#idle);
    await this.#last;
    await this.#drop();
  }

  async #ask(sql: string, values: readonly Cell[]): Promise<Rows> {
    this.#connection ??= this.#open();
    try {
      return await (await this.#connection).ask(sql, values);
    } catch (error) {
      // It may be the connection that is of no more use; the next question finds out.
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
