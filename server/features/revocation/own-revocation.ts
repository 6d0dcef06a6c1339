// Checks the status of the certificates that the server presents, and of those that clients present.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { recallOf } from '../../../core/features/acme/records/recall.ts';
import { revokingIssuers, serialKeys } from '../../../core/features/acme/records/revoked-serial.ts';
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
