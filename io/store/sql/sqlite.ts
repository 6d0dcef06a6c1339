// The SQLite store. The database runs in a worker thread; this side only packs and unpacks rows.
// Packing into flat rows costs this thread 3 µs per record, and in total half as much CPU as
// structured clones of the records would.
// Invariant: responses arrive in request order.

import { Worker } from 'node:worker_threads';
import type { RecordKey } from '../../../core/crdt/record.ts';
import type { Schema } from '../../../core/crdt/schema.ts';
import { explainError } from '../../../core/lib/explanation.ts';
import { BaseStore } from '../base-store.ts';
import { type Changes, changesOf, withStaleTerms } from '../changes.ts';
import { type Cell, type FoundRows, isSatisfiable, isStorable } from '../row.ts';
import {
  type Batch,
  MAX_WAITING,
  type Query,
  type SqliteInfo,
  type Store,
  StoreError,
} from '../store.ts';
import type { PackedBatch } from './sqlite-database.ts';
import type { SqliteOptions } from './sqlite-open.ts';
import type { Request, WorkerFailure, WorkerStart } from './sqlite-worker.ts';

const WORKER = new URL('./sqlite-worker.ts', import.meta.url);

/** Opens or creates the database `file`. Rejects with a `StoreError` that names the remedy. */
export async function openSqlite(
  schema: Schema,
  file: string,
  options: SqliteOptions = {},
): Promise<Store> {
  const workerData: WorkerStart = { file, options };
  const worker = new Worker(WORKER, { workerData, name: 'sqlite' });
  const store = new SqliteStore(schema, worker);
  try {
    store.sqlite = (await store.opened) as SqliteInfo;
  } catch (error) {
    await worker.terminate();
    throw error;
  }
  return store;
}

class SqliteStore extends BaseStore implements Store {
  readonly opened: Promise<unknown>;
  sqlite?: SqliteInfo;
  readonly #worker: Worker;
  readonly #waiting: Omit<PromiseWithResolvers<unknown>, 'promise'>[] = [];
  #refusal: StoreError | undefined;
  /** Set while requests wait behind a commit that is not ready to be posted. */
  #backlog: Promise<void> | undefined;
  #isLost = false;
  #closing: Promise<void> | undefined;

  constructor(schema: Schema, worker: Worker) {
    super(schema);
    this.#worker = worker;
    this.opened = new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
    worker.on('message', (answer: unknown) => this.#settle(answer));
    worker.on('error', (error: Error) => this.#lose(`its worker thread crashed: ${error.message}`));
    worker.on('exit', () => this.#lose('its worker thread exited'));
  }

  async commit(batch: Batch): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal;
    try {
      const changes = changesOf(this.schema, batch);
      await this.#request(
        changes.revised.length === 0 ? ['commit', pack(changes)] : this.#revise(changes),
      );
    } catch (error) {
      this.#refusal ??= new StoreError('stopped', explainError(error));
      throw error;
    }
    this.countCommit(batch.records.length);
  }

  protected readRows({ keys, selections, ranges }: Query): Promise<FoundRows> {
    const possible = selections.map((selection) => (isSatisfiable(selection) ? selection : null));
    this.totals.reads += keys.length;
    return this.#request(['read', keysOf(keys), possible, ranges]) as Promise<FoundRows>;
  }

  async meta(): Promise<Map<string, string>> {
    const metadata = (await this.#request(['meta'])) as [string, string][];
    this.totals.reads++;
    return new Map(metadata);
  }

  async check(): Promise<void> {
    await this.#request(['check']);
  }

  async vacuum(): Promise<void> {
    await this.#request(['vacuum']);
  }

  async beginBulk(file?: string): Promise<void> {
    await this.#request(['beginBulk', file]);
  }

  async endBulk(): Promise<void> {
    await this.#request(['endBulk']);
  }

  close(): Promise<void> {
    this.#closing ??= this.#end();
    return this.#closing;
  }

  async #end(): Promise<void> {
    this.#refusal = new StoreError('closed');
    if (this.#isLost) return;
    const exited = new Promise((resolve) => this.#worker.once('exit', resolve));
    await this.#send(['close']).finally(() => exited);
  }

  async #request(request: Request | Promise<Request>): Promise<unknown> {
    if (this.#refusal !== undefined) throw this.#refusal;
    if (this.#waiting.length >= MAX_WAITING) throw new StoreError('overloaded');
    return this.#send(request);
  }

  #send(request: Request | Promise<Request>): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      if (request instanceof Promise) this.#postLater(request);
      else if (this.#backlog !== undefined) this.#postLater(structuredClone(request));
      else this.#worker.postMessage(request);
    });
  }

  #postLater(request: Request | Promise<Request>): void {
    const backlog = Promise.all([request, this.#backlog]).then(([ready]) => {
      this.#worker.postMessage(ready);
      if (this.#backlog === backlog) this.#backlog = undefined;
    });
    this.#backlog = backlog;
  }

  /** Completes a commit with the terms to delete. The worker has no schema to compute them. */
  async #revise(changes: Changes): Promise<Request> {
    // If the database has failed, the commit reports it.
    const stored = await this.#request(['load', keysOf(changes.revised)]).catch(() => []);
    return ['commit', pack(withStaleTerms(this.schema, changes, stored as FoundRows['rows']))];
  }

  #settle(answer: unknown): void {
    const caller = this.#waiting.shift();
    if (isFailure(answer)) caller?.reject(new StoreError(answer.fault, answer.detail));
    else caller?.resolve(answer);
  }

  /** The worker thread has died: rejects all pending and future requests. */
  #lose(reason: string): void {
    const error = new StoreError('failed', reason);
    this.#isLost = true;
    this.#refusal ??= error;
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}

/** Replaces unstorable keys with the empty key, which matches no row. */
function keysOf(keys: readonly RecordKey[]): string[] {
  return keys.flatMap(({ kind, id }) => (isStorable(kind + id) ? [kind, id] : ['', '']));
}

export function pack({ rows, terms, stale, outdated, forget, put, drop }: Changes): PackedBatch {
  return {
    rows: flatten(rows),
    terms: flatten(terms),
    stale,
    outdated,
    forget: keysOf(forget),
    put,
    drop,
  };
}

function flatten(rows: readonly (readonly Cell[])[]): Cell[] {
  const cells: Cell[] = [];
  for (const row of rows) cells.push(...row);
  return cells;
}

function isFailure(answer: unknown): answer is WorkerFailure {
  return typeof answer === 'object' && answer !== null && 'fault' in answer;
}
