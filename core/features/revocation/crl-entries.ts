// Decides which entries a CRL holds: every revoked certificate of its CA, until well after that
// certificate expires. The shell runs the queries a page at a time, and serves requests in between.
// Invariant: the CRL has every revocation that was durable when the scan began.

import type { Selection } from '../../crdt/columns.ts';
import { registerMember } from '../../crdt/fields.ts';
import type { Record } from '../../crdt/record.ts';
import { isRevocationReason } from '../../lib/revocation-reason.ts';
import { DAY_MS } from '../../lib/time.ts';
import { REVOCATION_REASONS } from '../../lib/x509.ts';
import type { BuildCrl } from '../acme/app.ts';
import { isCompromised, revocationReason } from '../acme/compromise.ts';
import { certificateSpec } from '../acme/records/records.ts';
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

/** Pages through the revoked certificates that expire after a given time. */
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
  advance(page: readonly Record[]): void {
    const query = ++this.#pages < PAGES_BY_TERM ? this.query! : this.#selection;
    this.query = page.length < query.limit ? undefined : { ...query, afterId: page.at(-1)!.id };
  }
}

export class CrlScan extends RevokedScan {
  /** Up to a page of serials that an older version revoked without blocking the compromised key. */
  readonly unnoted: string[] = [];
  readonly #ca: string;

  constructor(order: Pick<BuildCrl, 'ca' | 'shownMs' | 'thisUpdateMs'>, limit: number = PAGE) {
    // RFC 5280 §3.3: an entry stays until it has appeared on a CRL issued after its expiry.
    super(Math.min(order.shownMs, order.thisUpdateMs - AFTER_EXPIRY_MS), limit);
    this.#ca = order.ca;
  }

  /** Takes the result of `query`, returns its entries, and advances `query`. */
  take(page: readonly Record[]): readonly CrlEntry[] {
    const { limit } = this.query!;
    this.advance(page);
    const own = page.filter((certificate) => certificateSpec(certificate).ca === this.#ca);
    for (const { id } of own.filter(isUnnoted)) {
      if (this.unnoted.length < limit) this.unnoted.push(id);
    }
    return own.map(entryOf);
  }
}

/** A damaged row may lack the time or have an invalid reason. Neither may block the CRL. */
function entryOf(certificate: Record): CrlEntry {
  const atMs = registerMember(certificate, 'revocation', 'atMs');
  const reason = revocationReason(certificate);
  return {
    serial: certificate.id,
    atMs: typeof atMs === 'number' ? atMs : certificateSpec(certificate).notBeforeMs,
    reason: isRevocationReason(reason) ? reason : REVOCATION_REASONS.unspecified,
  };
}

function isUnnoted(certificate: Record): boolean {
  const reason = revocationReason(certificate);
  return reason === REVOCATION_REASONS.keyCompromise && !isCompromised(certificate);
}
