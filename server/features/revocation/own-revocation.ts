// Checks the status of the certificates that the server presents, and of those that clients present.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { recallOf } from '../../../core/features/acme/records/recall.ts';
import { revokingIssuers, serialKeys } from '../../../core/features/acme/records/revoked-serial.ts';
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

/** The issuers that have revoked a serial number. Rejects while the database is unavailable. */
export async function revokedBy(view: OperatorView, serial: string): Promise<readonly string[]> {
  if (view === 'stopped') throw new Error('the database is unavailable');
  return (await view.records.load(serialKeys(serial))).flatMap(revokingIssuers);
}

/** The serial numbers of all revoked certificates that have not expired, with their issuers. */
export async function revokedSerials(
  store: Pick<Store, 'select'>,
  nowMs: number,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const serials = new Map<string, readonly string[]>();
  const scan = new RevokedScan(nowMs);
  while (scan.query) {
    const page = await store.select(scan.query);
    for (const record of page) {
      serials.set(record.id, revokingIssuers(record).concat(serials.get(record.id) ?? []));
    }
    scan.advance(page);
  }
  return serials;
}
