// Revocations whose certificates are not stored, from an import, an administrator or the journal.
// A record's ID is the serial number. Issuers can share one, so the record holds a set of CRL entries.
// Invariant: it is never deleted, because the certificate's expiry may be unknown.

import { registerMember } from '../../../crdt/fields.ts';
import { field, kind } from '../../../crdt/kind.ts';
import { boundedUnion } from '../../../crdt/lattice.ts';
import type { Draft, RecordKey } from '../../../crdt/record.ts';
import { REVOCATION_REASONS } from '../../../lib/x509.ts';
import type { Transaction } from '../app.ts';
import { REVOKED_SERIAL_RULE } from './journal-rules.ts';
import { CERTIFICATE, isSerial } from './kinds.ts';
import {
  type Revocation,
  readSerialEntry,
  type SerialEntry,
  serialEntryText,
} from './serial-entry.ts';

export const REVOKED_SERIAL = kind('revoked-serial', {
  fields: {
    /** See serial-entry.ts. */
    entries: field.set,
    /** When the latest entry was added, Unix ms. */
    added: field.max,
  },
  required: ['entries', 'added'],
  isValid: ({ id }) => isSerial(id),
  journal: REVOKED_SERIAL_RULE,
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

export function entriesOf(record: Draft): SerialEntry[] {
  return REVOKED_SERIAL.read(record, 'entries').flatMap((text) => readSerialEntry(text) ?? []);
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
    entries: boundedUnion(entries, [serialEntryText({ ca, atMs, reason })]),
    added: Math.max(REVOKED_SERIAL.stored(record, 'added') ?? 0, tx.now.wallMs),
  });
}
