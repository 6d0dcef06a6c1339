// The SQLite store. The database runs in a worker thread; this side only packs and unpacks rows.
// Packing into flat rows costs this thread 3 µs per record, and in total half as much CPU as
// structured clones of the records would.
// Invariant: responses arrive in request order.

import { Worker } from 'node:worker_threads';
import type { Selection } from '../../../core/crdt/columns.ts';
import type { Record, RecordKey } from '../../../core/crdt/record.ts';
import type { Loaded } from '../../../core/runtime/contract.ts';
import {
  type Cell,
  type FoundRow,
  isSatisfiable,
  isStorable,
  recordOf,
  requireKey,
  requireLimit,
  requireMeta,
  termChangesOf,
} from '../row.ts';
import { rowOf } from '../row-of.ts';
import {
  type Batch,
  MAX_WAITING,
  type Query,
  type SqliteInfo,
  type Store,
  StoreCounters,
  StoreError,
  type StoreStats,
} from '../store.ts';
import type { FoundRows, PackedBatch } from './sqlite-database.ts';
import type { SqliteOptions } from './sqlite-open.ts';
import type { Failure, Request, WorkerStart } from './sqlite-worker.ts';

export type { SqliteOptions } from './sqlite-open.ts';

interface Waiting {
  readonly resolve: (answer: unknown) => void;
  readonly reject: (error: StoreError) => void;
}

// The path of the compiled module, which is next to this one.
const WORKER = new URL('./sqlite-worker.js', import.meta.url);

/** Opens or creates the database `file`. Rejects with a `StoreError` that names the remedy. */
export async function openSqlite(file: string, options: SqliteOptions = {}): Promise<Store> {
  const workerData: WorkerStart = { file, options };
  const worker = new Worker(WORKER, { workerData, name: 'sqlite' });
  const store = new SqliteStore(worker);
  try {
    store.sqlite = (await store.opened) as SqliteInfo;
  } catch (error) {
    await worker.terminate();
    throw error;
  }
  return store;
}

class SqliteStore implements Store {
  readonly opened: Promise<unknown>;
  sqlite?: SqliteInfo;
  readonly #worker: Worker;
  readonly #waiting: Waiting[] = [];
  readonly #stats = new StoreCounters();
  #refusal: StoreError | undefined;
  #isLost = false;
  #closing: Promise<void> | undefined;

  constructor(worker: Worker) {
    this.#worker = worker;
    this.opened = new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
    worker.on('message', (answer: unknown) => this.#settle(answer));
    worker.on('error', (error: Error) => this.#lose(`its worker thread crashed: ${error.message}`));
    worker.on('exit', () => this.#lose('its worker thread exited'));
  }

  async commit(batch: Batch): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal;
    try {
      await this.#request(['commit', pack(batch)]);
    } catch (error) {
      this.#refusal ??= new StoreError('stopped', (error as Error).message);
      throw error;
    }
    this.#stats.committed(batch.records.length);
  }

  async load(keys: readonly RecordKey[]): Promise<(Record | undefined)[]> {
    const found = (await this.#request(['load', keysOf(keys)])) as (FoundRow | undefined)[];
    return this.#unpackSome(found);
  }

  async read({ keys, selections, ranges }: Query): Promise<Loaded> {
    for (const { limit } of [...selections, ...ranges]) requireLimit(limit);
    const asked = selections.map((selection) => (isSatisfiable(selection) ? selection : null));
    const found = (await this.#request(['read', keysOf(keys), asked, ranges])) as FoundRows;
    return {
      records: this.#unpackSome(found.rows),
      selections: found.selections.map((rows) => this.#unpack(rows)),
      ranges: found.ranges.map((rows) => this.#unpack(rows)),
    };
  }

  async select(selection: Selection): Promise<Record[]> {
    requireLimit(selection.limit);
    if (this.#refusal !== undefined) throw this.#refusal;
    if (!isSatisfiable(selection)) return [];
    return this.#unpack((await this.#request(['select', selection])) as FoundRow[]);
  }

  async after(origin: string, seq: number, limit: number): Promise<Record[]> {
    requireLimit(limit);
    return this.#unpack((await this.#request(['after', origin, seq, limit])) as FoundRow[]);
  }

  async meta(): Promise<Map<string, string>> {
    const facts = (await this.#request(['meta'])) as [string, string][];
    this.#stats.read(1, 0);
    return new Map(facts);
  }

  async check(): Promise<void> {
    await this.#request(['check']);
  }

  stats(): StoreStats {
    return this.#stats.snapshot();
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

  async #request(request: Request): Promise<unknown> {
    if (this.#refusal !== undefined) throw this.#refusal;
    if (this.#waiting.length >= MAX_WAITING) throw new StoreError('overloaded');
    return this.#send(request);
  }

  #send(request: Request): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#worker.postMessage(request);
    });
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

  #unpackSome(rows: readonly (FoundRow | undefined)[]): (Record | undefined)[] {
    const records = rows.map((row) => row && recordOf(...row));
    this.#stats.read(rows.length, records.filter((record) => record !== undefined).length);
    return records;
  }

  #unpack(rows: readonly FoundRow[]): Record[] {
    this.#stats.read(1, rows.length);
    return rows.map((row) => recordOf(...row));
  }
}

/** Replaces unstorable keys with the empty key, which matches no row. */
function keysOf(keys: readonly RecordKey[]): string[] {
  return keys.flatMap(({ kind, id }) => (isStorable(kind + id) ? [kind, id] : ['', '']));
}

function pack(batch: Batch): PackedBatch {
  const rows: Cell[] = [];
  for (const record of batch.records) rows.push(...rowOf(record));
  const { terms, revised } = termChangesOf(batch.records);
  const forget: string[] = [];
  for (const key of batch.forget) {
    requireKey(key);
    forget.push(key.kind, key.id);
  }
  requireMeta(batch.meta);
  return {
    rows,
    terms: terms.flat(),
    revised: keysOf(revised),
    forget,
    meta: [...batch.meta].flat(),
  };
}

function isFailure(answer: unknown): answer is Failure {
  return typeof answer === 'object' && answer !== null && 'fault' in answer;
}
