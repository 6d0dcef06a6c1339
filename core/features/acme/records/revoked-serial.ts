// Imported revocations whose certificates are not stored. A record's ID is the serial number, as a
// certificate's is. Issuers can share a serial number, so the record holds a set of CRL entries.
// Invariant: it is never deleted, because the certificate's expiry is unknown.

import { registerMember } from '../../../crdt/fields.ts';
import { field, kind } from '../../../crdt/kind.ts';
import { boundedUnion } from '../../../crdt/lattice.ts';
import type { Draft, RecordKey } from '../../../crdt/record.ts';
import { time } from '../../../crdt/shape.ts';
import { isRevocationReason } from '../../../lib/revocation-reason.ts';
import { REVOCATION_REASONS } from '../../../lib/x509.ts';
import type { Transaction } from '../app.ts';
import { CERTIFICATE, isSerial } from './kinds.ts';

export type Revocation = { readonly atMs: number; readonly reason: number };

export const REVOKED_SERIAL = kind('revoked-serial', {
  fields: {
    /** Each is `ISSUER TIME REASON`. */
    entries: field.set,
    /** When the latest entry was added, Unix ms. */
    added: field.max,
  },
  required: ['entries', 'added'],
  isValid: ({ id }) => isSerial(id),
  isUrgent: true,
});

/** The two records that can say that a serial number is revoked. */
export function serialKeys(serial: string): readonly RecordKey[] {
  return [CERTIFICATE, REVOKED_SERIAL].map(({ name }) => ({ kind: name, id: serial }));
}

/** Whether one of those records does. */
export function showsRevocation(record: Draft | undefined): boolean {
  return record?.kind === REVOKED_SERIAL.name || record?.fields['status'] === 'revoked';
}

/** The IDs of the issuers whose revocations it shows. */
export function revokingIssuers(record: Draft | undefined): readonly string[] {
  if (record?.kind === REVOKED_SERIAL.name) return entriesOf(record).map(({ ca }) => ca);
  return showsRevocation(record) ? [String(registerMember(record!, 'made', 'ca'))] : [];
}

/** The earliest entry under any ID of an issuer. A report of key compromise takes precedence over its reason. */
export function revocationBy(
  ids: readonly string[],
  record: Draft | undefined,
): Revocation | undefined {
  const entries = record ? entriesOf(record).filter(({ ca }) => ids.includes(ca)) : [];
  const [earliest] = entries.sort((a, b) => a.atMs - b.atMs);
  const compromise = entries.find(({ reason }) => reason === REVOCATION_REASONS.keyCompromise);
  return earliest && { atMs: earliest.atMs, reason: (compromise ?? earliest).reason };
}

/** Leaves out any malformed entry from a peer, which must not block a CRL. */
export function entriesOf(record: Draft): (Revocation & { readonly ca: string })[] {
  return REVOKED_SERIAL.read(record, 'entries')
    .map((entry) => entry.split(' '))
    .map(([ca = '', atMs, reason]) => ({ ca, atMs: Number(atMs), reason: Number(reason) }))
    .filter(({ atMs, reason }) => time(atMs) && isRevocationReason(reason));
}

export function addRevokedSerial(
  tx: Transaction,
  ca: string,
  serial: string,
  { atMs, reason }: Revocation,
): void {
  const record = tx.get(REVOKED_SERIAL.name, serial);
  const entries = REVOKED_SERIAL.stored(record, 'entries') ?? [];
  tx.put(REVOKED_SERIAL, serial, {
    entries: boundedUnion(entries, [`${ca} ${atMs} ${reason}`]),
    added: Math.max(REVOKED_SERIAL.stored(record, 'added') ?? 0, tx.now.wallMs),
  });
}
