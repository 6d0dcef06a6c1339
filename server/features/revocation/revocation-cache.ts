// The revoked serial numbers in memory, because a TLS handshake cannot wait for the database. One scan
// loads them when they are first needed, and commits keep them current.
// Invariant: a partial list is never used. If a rescan fails, the last complete list stays in use, so
// that alerts about the database still go out.

import { keyText, type RecordKey, type StoredRecord } from '../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import {
  REVOKED_SERIAL,
  revokingIssuers,
  serialKeys,
  showsRevocation,
} from '../../../core/features/acme/records/revoked-serial.ts';
import { expiryOf, RevokedScan } from '../../../core/features/revocation/crl-entries.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { Failure, Fallible } from '../../../io/failure.ts';
import type { Batch, Store } from '../../../io/store/store.ts';
import { within } from '../../../io/timeout.ts';
import type { Revocations } from '../own-tls/outbound-tls.ts';

type Database = Pick<Store, 'select'>;

interface Entry {
  readonly issuers: readonly string[];
  readonly notAfterMs: number;
}

/** By the key of the record that shows the revocation. */
type Entries = Map<string, Entry>;

interface List {
  /** The connection that was scanned. */
  readonly database: Database;
  readonly entries: Entries;
  /** Certificates that had expired by this time are left out. */
  cutoffMs: number;
}

/** An entry outlasts its certificate by this much, so that a small clock correction needs no rescan. */
const GRACE_MS = DAY_MS;

export class RevocationCache implements Revocations, Fallible {
  readonly #now: () => number;
  #database: Database;
  #list: List | undefined;
  #loading: Promise<void> | undefined;
  /** What has been committed since the running scan began. It overrides the scan's pages. */
  #committed: Map<string, Entry | undefined> | undefined;
  #error: string | undefined;

  constructor(database: Database, now: () => number = Date.now) {
    this.#database = database;
    this.#now = now;
  }

  get failures(): readonly Failure[] {
    if (this.#error === undefined) return [];
    const fix = 'check the database; the node retries by itself';
    return [{ action: 'load the revocations for outgoing TLS', reason: this.#error, fix }];
  }

  issuersOf(serial: string): readonly string[] | undefined {
    const entries = this.#list?.entries;
    return entries && serialKeys(serial).flatMap((key) => entries.get(keyText(key))?.issuers ?? []);
  }

  async load(): Promise<void> {
    const list = this.#list;
    const nowMs = this.#now();
    // A clock that was ahead has dropped certificates that are still valid.
    if (list?.database === this.#database && list.cutoffMs <= nowMs) {
      this.#error = undefined;
      return dropExpired(list, nowMs - GRACE_MS);
    }
    this.#loading ??= this.#scanLatest().finally(() => {
      this.#loading = undefined;
    });
    // After a failed rescan, a database that hangs must not delay every connection.
    if (list === undefined || this.#error === undefined) await this.#loading;
  }

  refresh(): void {
    if (this.#list !== undefined || this.#error !== undefined) void this.load();
  }

  /** A new connection needs a rescan, because the journal's replay bypasses `noteCommit`. */
  noteReopened(database: Database): void {
    this.#database = database;
    this.refresh();
    this.#error = undefined;
  }

  noteCommit({ records, forget }: Pick<Batch, 'records' | 'forget'>): void {
    const note = (key: RecordKey, entry: Entry | undefined): void => {
      this.#committed?.set(keyText(key), entry);
      if (this.#list) update(this.#list.entries, keyText(key), entry);
    };
    for (const record of records.filter(canShowRevocation)) note(record, entryOf(record));
    for (const key of forget.filter(canShowRevocation)) note(key, undefined);
  }

  /** Starts again whenever the database has been reopened during the scan. */
  async #scanLatest(): Promise<void> {
    for (let scanned: Database | undefined; scanned !== this.#database;) {
      scanned = this.#database;
      await this.#scan(scanned);
    }
  }

  async #scan(database: Database): Promise<void> {
    const cutoffMs = this.#now() - GRACE_MS;
    this.#committed = new Map();
    try {
      const entries = await readRevocations(database, cutoffMs);
      for (const [key, entry] of this.#committed) update(entries, key, entry);
      this.#list = { database, entries, cutoffMs };
      this.#error = undefined;
    } catch (error) {
      if (database === this.#database) this.#error = errorMessage(error);
    }
    this.#committed = undefined;
  }
}

/** Leaves out the stored certificates that had expired by `cutoffMs`. */
export async function readRevocations(database: Database, cutoffMs: number): Promise<Entries> {
  const entries: Entries = new Map();
  const scan = new RevokedScan(cutoffMs);
  while (scan.query) {
    const page = await within(LIMITS.storageDeadlineMs, database.select(scan.query));
    if (page === undefined) throw new Error('storage is not responding');
    for (const record of page) update(entries, keyText(record), entryOf(record));
    scan.advance(page);
  }
  return entries;
}

export function canShowRevocation({ kind }: RecordKey): boolean {
  return kind === CERTIFICATE.name || kind === REVOKED_SERIAL.name;
}

/** Goes through the list at most once a day. */
function dropExpired(list: List, cutoffMs: number): void {
  if (cutoffMs < list.cutoffMs + DAY_MS) return;
  list.cutoffMs = cutoffMs;
  for (const [key, { notAfterMs }] of list.entries) {
    if (notAfterMs <= cutoffMs) list.entries.delete(key);
  }
}

function entryOf(record: StoredRecord): Entry | undefined {
  if (!showsRevocation(record)) return undefined;
  return { issuers: revokingIssuers(record), notAfterMs: expiryOf(record) };
}

function update(entries: Entries, key: string, entry: Entry | undefined): void {
  if (entry === undefined) entries.delete(key);
  else entries.set(key, entry);
}
