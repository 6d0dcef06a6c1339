// Checks the status of the certificates that the server presents, and of those that clients present.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { recallOf } from '../../../core/features/acme/records/recall.ts';
import { RevokedScan } from '../../../core/features/revocation/crl-entries.ts';
import type { Store } from '../../../io/store/store.ts';
import type { OperatorView } from '../../node/engine.ts';

/** Whether the certificate was revoked or recalled, and so must be replaced now. */
export async function isWithdrawn(view: OperatorView, serial: string): Promise<boolean> {
  if (view === 'stopped') return false;
  const [record] = await view.records.load([{ kind: 'certificate', id: serial }]);
  return (
    record !== undefined && (CERTIFICATE.read(record, 'status') === 'revoked' || !!recallOf(record))
  );
}

/** Rejects while the database is unavailable. A recalled certificate is still valid. */
export async function isRevoked(view: OperatorView, serial: string): Promise<boolean> {
  if (view === 'stopped') throw new Error('the database is unavailable');
  const [record] = await view.records.load([{ kind: 'certificate', id: serial }]);
  return record !== undefined && CERTIFICATE.read(record, 'status') === 'revoked';
}

/** The serial numbers of all revoked certificates that have not expired. */
export async function revokedSerials(
  store: Pick<Store, 'select'>,
  nowMs: number,
): Promise<ReadonlySet<string>> {
  const serials = new Set<string>();
  const scan = new RevokedScan(nowMs);
  while (scan.query) {
    const page = await store.select(scan.query);
    for (const { id } of page) serials.add(id);
    scan.advance(page);
  }
  return serials;
}
