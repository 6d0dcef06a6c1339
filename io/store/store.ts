// The driver's interface to a node's database. There is one adapter per database, and all are
// tested against testing/store.contract.ts.
// Invariant: requests take effect in order, so a read sees every commit requested before it.
// Never here: SQL, or the meaning of any record kind.

import type { Selection } from '../../core/crdt/columns.ts';
import type { RecordKey, StoredRecord } from '../../core/crdt/record.ts';
import { assert } from '../../core/lib/assert.ts';
import { type Explained, withContext } from '../../core/lib/explanation.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Load, Loaded } from '../../core/runtime/contract.ts';
import { OperatorError } from '../operator-error.ts';

/** The columns of table `search_terms`. */
export type TermRow = readonly [term: string, atMs: number, id: string];

/** Changes that become durable together. Applied in this order: records, forget, meta. */
export interface Batch {
  /** Upserts. If a key appears more than once, the last one wins. */
  readonly records: readonly StoredRecord[];
  /** Rows to delete permanently: expired, or covered by a tombstone. Missing rows are ignored. */
  readonly forget: readonly RecordKey[];
  /** Metadata: version vector entries, incarnation, CRL numbers. Null deletes the entry. */
  readonly meta: ReadonlyMap<string, string | null>;
  /** Entries for the search index, for records that were stored without them. */
  readonly terms?: readonly TermRow[];
}

/** The reads in one `load` effect. */
export type Query = Pick<Load, 'keys' | 'selections' | 'ranges'>;

/**
 * The maximum number of queued requests. It exceeds what the core can queue, including gossip, so
 * that under overload the core rejects individual requests and the database does not appear failed.
 */
export const MAX_WAITING = 16_384;
assert(
  MAX_WAITING > 1.5 * LIMITS.parkedInputs,
  'the store must accept every write that the core defers',
);

/** Totals since the store was opened. */
export interface StoreStats {
  readonly commits: number;
  /** Records written by those commits. */
  readonly recordsWritten: number;
  /** SELECT statements run for load, select, after and meta. */
  readonly reads: number;
  /** Records those statements found. */
  readonly recordsRead: number;
}

/** Which SQLite driver a store uses. */
export interface SqliteInfo {
  readonly driver: string;
  /** The version of SQLite that the driver contains. */
  readonly version: string;
  /** The preferred drivers that could not be loaded, each as `name: reason`. */
  readonly skipped: readonly string[];
}

/**
 * Every method rejects with a `StoreError`. Ids, kinds and origins compare as UTF-8 bytes.
 * Arguments are copied before the call returns, and results belong to the caller.
 */
export interface Store {
  /** Set by the SQLite adapter only. */
  readonly sqlite?: SqliteInfo;
  /**
   * Atomic, and durable once the promise resolves. After a rejection the store's state is unknown,
   * and it rejects everything except `close` until it is reopened.
   */
  commit(batch: Batch): Promise<void>;
  /** The records of these keys, in the order asked. */
  load(keys: readonly RecordKey[]): Promise<(StoredRecord | undefined)[]>;
  /** Whole records, ordered by id, at most `selection.limit` of them. */
  select(selection: Selection): Promise<StoredRecord[]>;
  /** One origin's records after `seq`, ordered by seq and then key: those a peer is missing. */
  after(origin: string, seq: number, limit: number): Promise<StoredRecord[]>;
  /** Runs all of a query's reads on one snapshot. It takes one queue slot, whatever its size. */
  read(query: Query): Promise<Loaded>;
  meta(): Promise<Map<string, string>>;
  /** Resolves if the database responds; otherwise rejects with the reason. */
  check(): Promise<void>;
  /** SQLite only: rewrites the files without deleted data. A failure leaves the store usable. */
  vacuum?(): Promise<void>;
  /**
   * SQLite only: makes the commits until `endBulk` one fast transaction, which `close` discards.
   * It begins with the records and search terms of `file`, a database with the same schema.
   */
  beginBulk?(file?: string): Promise<void>;
  endBulk?(): Promise<void>;
  stats(): StoreStats;
  /** Finishes pending requests, then releases the database. Idempotent. */
  close(): Promise<void>;
}

/** The reasons for a store error, each with a message that tells the operator what to do. */
const STORE_ERRORS = {
  closed: 'the database is closed',
  stopped: 'an earlier commit failed, so the state is unknown until the database is reopened',
  failed: 'the database reported an error',
  refused: 'the data cannot be stored in any supported database',
  overloaded: 'too many requests are waiting for the database',
  indexing: 'this node is still indexing the certificates that an earlier release stored',
  locked: 'another process has the database open',
  newer: 'the database was written by a newer version',
  foreign: 'the file is not an Akamu database',
  driverless: 'no SQLite driver could be loaded',
} as const;

export type StoreErrorKind = keyof typeof STORE_ERRORS;

/** The one error a store raises; `fault` says which kind, the message what happened. */
export class StoreError extends OperatorError {
  override readonly name = 'StoreError';
  readonly fault: StoreErrorKind;
  readonly detail: Explained;

  constructor(kind: StoreErrorKind, detail: Explained = '') {
    super(detail === '' ? STORE_ERRORS[kind] : withContext(STORE_ERRORS[kind], detail));
    this.fault = kind;
    this.detail = detail;
  }
}

export function lockedBy(database: string, holder: string): StoreError {
  const fix = 'stop that process, or give this node its own [database] url';
  return new StoreError('locked', { problem: `${database} (${holder})`, fix });
}

export function newerSchema(
  database: string,
  version: number,
  newest: number,
  fix = 'run the newer version, or restore a backup from before the upgrade',
): StoreError {
  const problem = `${database} has schema version ${version}, but this Akamu supports up to ${newest}`;
  return new StoreError('newer', { problem, fix });
}
