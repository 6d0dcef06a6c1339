// Builds CRLs from the entries that core/features/revocation/crl-entries.ts selects. An issuer's first
// CRL scans the database. Later ones read only the serial numbers that have changed or expired.
// Invariant: a CRL has the same bytes as after a scan. So each start of the core needs a new source,
// and `noteCommit` must run before the core sees a commit. No commit makes a revoked certificate valid.

import type { RecordKey, StoredRecord } from '../../../core/crdt/record.ts';
import type { BuiltCrl, CrlOrder } from '../../../core/features/acme/effects.ts';
import {
  REVOKED_SERIAL,
  serialKeys,
  showsRevocation,
} from '../../../core/features/acme/records/revoked-serial.ts';
import { CrlScan, expiryOf, isUnnoted } from '../../../core/features/revocation/crl-entries.ts';
import { encodeEntries, encodeEntry } from '../../../io/pki/x509/crl.ts';
import type { Batch, Store } from '../../../io/store/store.ts';
import { chunks } from '../../api/find.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { changePages, type Entry, expiredKeys, type Page, toPages } from './crl-pages.ts';
import { canShowRevocation } from './revocation-cache.ts';

type Database = Pick<Store, 'select' | 'load'>;

/** The entries of an issuer's last CRL. */
interface CachedCrl {
  /** The issuer's other IDs, and the intermediates that it has revoked. */
  readonly scope: string;
  readonly expiresAfterMs: number;
  /** The serial numbers that commits have touched since its build began. */
  readonly changed: Set<string>;
  /** Undefined while they are read, or if that has failed. */
  pages?: readonly Page[];
}

/** Beyond this, the next CRL scans again. It bounds the memory if no CRL is requested. */
export const MAX_CHANGES = 10_000;

export class CrlSource {
  readonly #database: Database;
  readonly #pageEntries: number;
  /** By issuer. */
  readonly #cached = new Map<string, CachedCrl>();

  constructor(database: Database, pageEntries = 1000) {
    this.#database = database;
    this.#pageEntries = pageEntries;
  }

  noteCommit({ records, forget }: Pick<Batch, 'records' | 'forget'>): void {
    const keys = [...records.filter(showsRevocation), ...forget].filter(canShowRevocation);
    for (const [ca, { changed }] of this.#cached) {
      for (const { id } of keys) changed.add(id);
      if (changed.size > MAX_CHANGES) this.#cached.delete(ca);
    }
  }

  async build(authority: CertificateAuthority, order: CrlOrder): Promise<BuiltCrl> {
    const scan = new CrlScan(order, this.#pageEntries);
    // An imported CRL may have listed the same intermediates.
    for (const { serial } of authority.revokedCas) scan.listed.add(serial);
    const scope = JSON.stringify([order.aliases, ...scan.listed]);
    const crl: CachedCrl = { scope, expiresAfterMs: scan.expiresAfterMs, changed: new Set() };
    const last = this.#cached.get(order.ca);
    this.#cached.set(order.ca, crl);
    const due = last && serialsToReload(last, crl);
    crl.pages = await (due ? this.#update(last.pages!, due, scan) : this.#scan(scan));
    const batches = [encodeEntries(authority.revokedCas), ...crl.pages.map(({ der }) => der)];
    const { tag, thisUpdateMs, nextUpdateMs } = order;
    const number = (BigInt(order.number) << 32n) | BigInt(tag);
    const der = await authority.crl({ number, thisUpdateMs, nextUpdateMs, revoked: { batches } });
    return { der, unnoted: scan.unnoted };
  }

  async #scan(scan: CrlScan): Promise<Page[]> {
    const pages: Page[] = [];
    while (scan.query) {
      const records = await this.#database.select(scan.query);
      scan.advance(records);
      pages.push(...toPages(encode(records, scan), this.#pageEntries));
    }
    return pages;
  }

  /** Reads both records of a serial number together, because one can hide the other. */
  async #update(
    pages: readonly Page[],
    serials: readonly string[],
    scan: CrlScan,
  ): Promise<Page[]> {
    const changes = new Map<string, Entry | undefined>();
    for (const part of chunks(serials, this.#pageEntries)) {
      const keys = part.flatMap(serialKeys);
      const records = (await this.#database.load(keys)).filter(showsRevocation) as StoredRecord[];
      for (const key of keys) changes.set(sortKey(key), undefined);
      for (const entry of encode(records, scan)) changes.set(entry.key, entry);
    }
    return changePages(pages, changes, this.#pageEntries);
  }
}

/** The serial numbers in which two CRLs can differ. Undefined if the next one needs a scan. */
function serialsToReload(
  last: CachedCrl,
  { scope, expiresAfterMs }: CachedCrl,
): readonly string[] | undefined {
  // A clock that was ahead has dropped entries that must return.
  if (!last.pages || last.scope !== scope || last.expiresAfterMs > expiresAfterMs) return undefined;
  const due = new Set(last.changed);
  for (const page of last.pages) {
    for (const key of expiredKeys(page, expiresAfterMs)) due.add(key.slice(1));
    if (due.size > MAX_CHANGES) return undefined;
  }
  return [...due];
}

function encode(records: readonly StoredRecord[], scan: CrlScan): Entry[] {
  return records.flatMap((record) => {
    const entry = scan.entryOf(record);
    if (entry === undefined) return [];
    // Every build reads and reports it again, until the core has noted the compromise.
    const expiresMs = isUnnoted(record) ? -Infinity : expiryOf(record);
    return { key: sortKey(record), expiresMs, der: encodeEntry(entry) };
  });
}

/** In the order of a scan: certificates, then revoked serials. */
function sortKey({ kind, id }: RecordKey): string {
  return `${Number(kind === REVOKED_SERIAL.name)}${id}`;
}
