// Finds the current certificate for a period of a STAR order (RFC 8739): the last one issued for
// it. A revoked, untrusted or recalled certificate is replaced for the same period (§3.5), and a
// failed attempt is retried. Issuing is in star-certificate.ts.
// Invariant: a certificate that was replaced never becomes current again.

import { registerMember, storedStatus } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import { REVOCATION_REASONS } from '../../../lib/x509.ts';
import type { Transaction } from '../app.ts';
import { CERTIFICATE } from '../records/kinds.ts';
import { activeRecall } from '../records/recall.ts';
import {
  certificateSpec,
  certificateStanding,
  issuedCertificate,
  orderSpec,
} from '../records/records.ts';

/** The delay after a failed attempt. It doubles with each failure. */
const RETRY_MS = 60_000;

/** The state of one period. `past` is the serial of the last certificate that needs replacing. */
export type Found =
  | { readonly kind: 'issued'; readonly serial: string }
  | { readonly kind: 'under way'; readonly id: string; readonly past: string | undefined }
  /** Not started yet, or failed and ready for a retry at `fromMs`. */
  | {
      readonly kind: 'open';
      readonly id: string;
      readonly fromMs: number;
      readonly failed: Draft | undefined;
      readonly past: string | undefined;
    };

export function find(tx: Transaction, order: Draft, index: number): Found {
  const prefix = `${order.id}.${index}.`;
  let past: string | undefined;
  let failed: Draft | undefined;
  let failures = 0;
  // The first certificate is that of the order itself.
  for (let attempt = index === 0 ? -1 : 0; ; attempt++) {
    // Double the read-ahead each time: every cache miss restarts the transaction.
    if (attempt > 0 && Number.isInteger(Math.log2(attempt))) readAhead(tx, prefix, attempt);
    const id = prefix + attempt;
    const one = attempt < 0 ? order : tx.get('order', id);
    if (one === undefined) {
      const fromMs = failed ? orderSpec(failed).createdMs + RETRY_MS * 2 ** (failures - 1) : 0;
      return { kind: 'open', id, fromMs, failed, past };
    }
    const serial = registerMember(one, 'certificate', 'serial');
    if (serial !== undefined) {
      if (!isPast(tx, String(serial), prefix)) return { kind: 'issued', serial: String(serial) };
      past = String(serial);
      failed = undefined;
      failures = 0;
    } else if (storedStatus(one, 'status') === 'processing') return { kind: 'under way', id, past };
    else {
      failed = one;
      failures++;
    }
  }
}

/** Loads `count` attempts in one batch, starting at attempt number `count`. */
function readAhead(tx: Transaction, prefix: string, count: number): void {
  const keys = Array.from({ length: count }, (_, at) => ({
    kind: 'order',
    id: prefix + (count + at),
  }));
  const serials = tx
    .records(keys)
    .map((one) => one && registerMember(one, 'certificate', 'serial'));
  const issued = serials.filter((serial) => serial !== undefined);
  tx.need(issued.map((serial) => ({ kind: 'certificate', id: String(serial) })));
}

/** Whether a certificate needs replacing within its own period, or has been replaced. */
function isPast(tx: Transaction, serial: string, prefix: string): boolean {
  const certificate = issuedCertificate(tx, serial);
  if (certificate === undefined) return false;
  const standing = certificateStanding(certificate, tx.policy.issuers ?? [], tx.now.wallMs);
  if (standing === 'revoked' || standing === 'untrusted') return true;
  if (String(registerMember(certificate, 'replaced', 'order')).startsWith(prefix)) return true;
  const recall = activeRecall(tx, certificate);
  // A replacement would have the same compromised key.
  return recall !== undefined && recall.reason !== REVOCATION_REASONS.keyCompromise;
}

/** An unexpired, unrevoked certificate to serve while the next one is being issued. */
export function lastGood(
  tx: Transaction,
  order: Draft,
  index: number,
  found: Exclude<Found, { kind: 'issued' }>,
): string | undefined {
  const serials = [found.past, lastInPeriod(tx, order, index - 1)];
  return serials.find((serial) => {
    const certificate = serial === undefined ? undefined : issuedCertificate(tx, serial);
    if (certificate === undefined || CERTIFICATE.read(certificate, 'status') === 'revoked')
      return false;
    return certificateSpec(certificate).notAfterMs > tx.now.wallMs;
  });
}

/** The last certificate of a period. */
export function lastInPeriod(tx: Transaction, order: Draft, index: number): string | undefined {
  if (index < 0) return undefined;
  const found = find(tx, order, index);
  return found.kind === 'issued' ? found.serial : found.past;
}
