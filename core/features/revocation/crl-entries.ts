// Decides which entries a CRL holds: every revoked certificate of its CA, until well after that
// certificate expires, and every revocation that is stored without its certificate.
// The shell runs the queries a page at a time, and serves requests in between.
// Invariant: the CRL has every revocation that was durable when the scan began.

import type { Selection } from '../../crdt/columns.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import { DAY_MS } from '../../lib/time.ts';
import { REVOCATION_REASONS } from '../../lib/x509.ts';
import type { BuildCrl } from '../acme/app.ts';
import { revocationOf } from '../acme/certificates/certificate-status.ts';
import { isCompromised, revocationReason } from '../acme/certificates/compromise.ts';
import { certificateSpec } from '../acme/records/records.ts';
import { entriesOf, REVOKED_SERIAL, revocationBy } from '../acme/records/revoked-serial.ts';
import { TERMS } from '../acme/records/search-terms.ts';

export interface CrlEntry {
  /** In hexadecimal. */
  readonly serial: string;
  readonly atMs: number;
  readonly reason: number;
}

/** Larger pages delay other requests. Smaller ones delay the CRL: each queues behind commits. */
const PAGE = 1000;
/** A client whose clock is behind still accepts a certificate that has expired. */
const AFTER_EXPIRY_MS = 2 * DAY_MS;
/** Each page by search term sorts all remaining entries, so a longer list continues without it. */
const PAGES_BY_TERM = 10;

/** Pages through the revoked certificates that expire after a given time, then the revoked serials. */
export class RevokedScan {
  /** The next query to run, or undefined when the scan is complete. */
  query: Selection | undefined;
  readonly #selection: Selection;
  #pages = 0;

  constructor(expiresAfterMs: number, limit: number = PAGE) {
    this.#selection = { kind: 'certificate', state: 'revoked', expiresAfterMs, limit };
    this.query = { ...this.#selection, term: TERMS.revoked };
  }

  /** Moves `query` past `page`, its result. */
  advance(page: readonly StoredRecord[]): void {
    const { kind, limit } = this.query!;
    const isSerials = kind === REVOKED_SERIAL.name;
    const query = isSerials || ++this.#pages < PAGES_BY_TERM ? this.query! : this.#selection;
    if (page.length >= limit) this.query = { ...query, afterId: page.at(-1)!.id };
    else this.query = isSerials ? undefined : { kind: REVOKED_SERIAL.name, limit };
  }
}

export class CrlScan extends RevokedScan {
  /** Up to a page of serials that an older version revoked without blocking the compromised key. */
  readonly unnoted: string[] = [];
  /** Entries that had expired by this time are left out. */
  readonly expiresAfterMs: number;
  /** The serial numbers that the CRL has already, so that none appears twice. */
  readonly listed: Set<string> = new Set();
  readonly #ids: readonly string[];
  readonly #limit: number;

  constructor(
    order: Pick<BuildCrl, 'ca' | 'aliases' | 'shownMs' | 'thisUpdateMs'>,
    limit: number = PAGE,
  ) {
    // RFC 5280 §3.3: an entry stays until it has appeared on a CRL issued after its expiry.
    const expiresAfterMs = Math.min(order.shownMs, order.thisUpdateMs - AFTER_EXPIRY_MS);
    super(expiresAfterMs, limit);
    this.expiresAfterMs = expiresAfterMs;
    this.#limit = limit;
    this.#ids = [order.ca, ...(order.aliases ?? [])];
  }

  /** Takes the result of `query`, returns its entries, and advances `query`. */
  take(page: readonly StoredRecord[]): readonly CrlEntry[] {
    this.advance(page);
    return page.flatMap((record) => this.entryOf(record) ?? []);
  }

  /** Takes each record once, and a certificate before the revoked serial with the same ID. */
  entryOf(record: StoredRecord): CrlEntry | undefined {
    const { kind, id: serial } = record;
    if (this.listed.has(serial) || expiryOf(record) <= this.expiresAfterMs) return undefined;
    if (kind === REVOKED_SERIAL.name) {
      const revocation = revocationBy(this.#ids, record);
      return revocation && { serial, ...revocation };
    }
    if (!this.#ids.includes(certificateSpec(record).ca)) return undefined;
    if (isUnnoted(record) && this.unnoted.length < this.#limit) this.unnoted.push(serial);
    this.listed.add(serial);
    return { serial, ...revocationOf(record) };
  }
}

/** When the certificate of a record that shows a revocation expires; Infinity if that is unknown. */
export function expiryOf(record: StoredRecord): number {
  const revoked =
    record.kind === REVOKED_SERIAL.name ? entriesOf(record) : [certificateSpec(record)];
  return Math.max(...revoked.map((each) => each?.notAfterMs ?? Infinity));
}

export function isUnnoted(certificate: StoredRecord): boolean {
  const reason = revocationReason(certificate);
  return reason === REVOCATION_REASONS.keyCompromise && !isCompromised(certificate);
}
