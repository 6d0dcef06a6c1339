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
  /** The database connection, which a restart replaces. */
  readonly records: ChangeSource['records'];
  readonly version: string;
  readonly asOfMs: number;
  readonly result: T;
}

export class QueryCache<T> {
  readonly #kinds: readonly { readonly name: string }[];
  #cached: Cached<T> | undefined;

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
    const cached = this.#cached;
    const isCurrent =
      cached?.records === records && cached.version === version && cached.asOfMs <= nowMs;
    const result = await query(isCurrent ? cached.result : undefined);
    this.#cached = { records, version, asOfMs: nowMs, result };
    return result;
  }
}
