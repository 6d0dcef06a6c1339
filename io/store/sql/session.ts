// The interface between the server store and its adapters. A session is one connection that handles
// one request at a time, and each adapter provides a connector that opens sessions.
// Invariant: methods reject with a StoreError, or ConnectionLost if the connection is unusable.

import type { Selection } from '../../../core/crdt/columns.ts';
import type { RecordKey } from '../../../core/crdt/record.ts';
import type { Explained } from '../../../core/lib/explanation.ts';
import type { Changes } from '../changes.ts';
import type { Cell, FoundRow, Row } from '../row.ts';
import { StoreError } from '../store.ts';

export interface Session {
  /** One transaction, durable when it settles. */
  commit(changes: Changes): Promise<void>;
  /** The rows that exist for these keys, in any order. */
  load(keys: readonly RecordKey[]): Promise<FoundRow[]>;
  select(selection: Selection): Promise<FoundRow[]>;
  after(origin: string, seq: number, limit: number): Promise<FoundRow[]>;
  meta(): Promise<[key: string, value: string][]>;
  /** Runs an arbitrary query. `?` is a positional placeholder. */
  query(sql: string, values: readonly Cell[]): Promise<Cell[][]>;
  /** Makes the session read-only, on a snapshot taken now. */
  freeze(): Promise<void>;
  /** The next record kind after this one. */
  kindAfter(kind: string): Promise<string | undefined>;
  check(): Promise<void>;
  /** Closes the connection gracefully and releases the lock. */
  end(): Promise<void>;
  /** Drops the connection immediately. */
  destroy(): void;
}

/** Called once, when a connection that was open has broken. */
export type OnLost = (error: StoreError) => void;

export interface Connector {
  /** Takes the lock of the database and brings its schema up to date. */
  openWriter(onLost: OnLost): Promise<Session>;
  openReader(onLost: OnLost): Promise<Session>;
}

export interface ServerOptions {
  /** The maximum number of connections: one writer, and the rest readers. */
  readonly maxConnections?: number;
  /** How long to wait for a predecessor's lock. */
  readonly busyMs?: number;
  /** How long a commit waits for a row or table that an operator has locked. */
  readonly lockWaitSecs?: number;
  /** Refuse to initialize an empty database: it just had data, and this would hide the loss. */
  readonly mustExist?: boolean;
}

export const DEFAULT_BUSY_MS = 5_000;
/** The server-side statement timeout. */
export const STATEMENT_MS = 30_000;
export const LOCK_WAIT_SECS = 10;
/** A step of a migration may have to build an index over everything. */
export const MIGRATION_MS = 1_800_000;
export const CONNECT_MS = 10_000;
export const KEEP_ALIVE_MS = 10_000;
/** The server closes a connection that is idle for this long, which releases its lock. */
export const SILENCE_SECS = 120;
/** Bytes of text that go into one statement; more are split, within the transaction. */
export const STATEMENT_BYTES = 4_194_304;

/** The connection broke. The request in flight may or may not have taken effect. */
export class ConnectionLost extends StoreError {
  constructor(detail: Explained) {
    super('failed', detail);
  }
}

/** The server is unreachable or still starting, so a retry may succeed. */
export class ServerUnavailable extends ConnectionLost {}

/**
 * Connections that this process dropped while they held a lock: server-side id to time dropped. If
 * the server has not noticed, it keeps the lock for up to `SILENCE_SECS`, so the next writer in
 * this process terminates them.
 */
const cutOwners = new Map<string, number>();

export function rememberCut(owner: string): void {
  const nowMs = performance.now();
  for (const [old, cutMs] of cutOwners)
    if (cutMs < nowMs - SILENCE_SECS * 1000) cutOwners.delete(old);
  cutOwners.set(owner, nowMs);
}

export function wasCutHere(owner: string): boolean {
  return cutOwners.has(owner);
}

/** Splits a list into chunks of at most `max` items and about one statement's worth of text. */
export function chunk<T>(list: readonly T[], max: number, bytes = (_: T) => 0): T[][] {
  const parts: T[][] = [];
  let part: T[] = [];
  let size = 0;
  for (const item of list) {
    const more = bytes(item);
    if (part.length === max || (part.length > 0 && size + more > STATEMENT_BYTES)) {
      parts.push(part);
      [part, size] = [[], 0];
    }
    part.push(item);
    size += more;
  }
  if (part.length > 0) parts.push(part);
  return parts;
}

/** The approximate size of a row's unbounded columns, in characters. */
export function estimateRowSize([, , , , owner, name, state, , fields]: Row): number {
  return (owner?.length ?? 0) + (name?.length ?? 0) + (state?.length ?? 0) + fields.length;
}

/** Settles as `work` does, or rejects and calls `cut` when that takes too long. */
export async function withTimeout<T>(
  ms: number,
  late: () => StoreError,
  cut: () => void,
  work: Promise<T>,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      reject(late());
      cut();
    }, ms);
  });
  try {
    return await Promise.race([work, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
