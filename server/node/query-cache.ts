// Keeps the result of a periodic query until the records that it reads change, so that the work of an
// idle node does not grow with its database.
// Invariant: no result outlives a commit of those records, a restart, or a clock that was set back.
// Never here: how a result changes as time passes. Each query brings its own up to date.

import type { OperatorSide } from './engine.ts';

export type ChangeSource = Pick<OperatorSide, 'records' | 'changeCount'>;

/** What a result depends on, besides the records. */
interface Inputs {
  readonly nowMs?: number;
  /** Compared as JSON. */
  readonly key?: unknown;
}

interface Cached<T> {
  readonly version: string;
  readonly asOfMs: number;
  readonly result: T;
}

export class QueryCache<T> {
  readonly #kinds: readonly { readonly name: string }[];
  /** By database connection, so that each node of a process has its own, until it restarts. */
  readonly #cached = new WeakMap<ChangeSource['records'], Cached<T>>();

  constructor(kinds: readonly { readonly name: string }[]) {
    this.#kinds = kinds;
  }

  /** `query` receives its previous result if nothing but the time has changed since. */
  async read(
    { records, changeCount }: ChangeSource,
    { nowMs = 0, key }: Inputs,
    query: (previous: T | undefined) => T | Promise<T>,
  ): Promise<T> {
    // Counted first, so that a commit during the query invalidates its result.
    const version = JSON.stringify([this.#kinds.map(({ name }) => changeCount(name)), key]);
    const cached = this.#cached.get(records);
    const isCurrent = cached?.version === version && cached.asOfMs <= nowMs;
    const result = await query(isCurrent ? cached.result : undefined);
    this.#cached.set(records, { version, asOfMs: nowMs, result });
    return result;
  }

  /** For a change that is not a commit of records. */
  discard(records: ChangeSource['records']): void {
    this.#cached.delete(records);
  }
}
