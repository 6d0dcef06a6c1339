// What a journal knows of the revoked certificates that a restored database lacks.
// Invariant: a time is when Akamu recorded the revocation, because an import can claim any date.

import { registerObject } from '../../crdt/fields.ts';
import { timestampMs } from '../../crdt/hlc.ts';
import type { First } from '../../crdt/lattice.ts';
import { type Draft, keyText } from '../../crdt/record.ts';
import { REVOCATION_REASONS } from '../../lib/x509.ts';
import type { JournalEntries } from '../../runtime/journal.ts';
import { compromiseKey } from '../acme/certificates/compromise.ts';
import { CERTIFICATE, COMPROMISED_KEY } from '../acme/records/kinds.ts';
import { entriesOf, REVOKED_SERIAL } from '../acme/records/revoked-serial.ts';
import { type Revocation, readSerialEntry } from '../acme/records/serial-entry.ts';

/** The issuer of each certificate in the database, by serial number. */
export type Issuers = ReadonlyMap<string, string>;

export interface LostCertificate {
  readonly serial: string;
  /** One for each reason, such as a revocation and a later report of key compromise. */
  readonly revocations: Revocation[];
}

const { keyCompromise } = REVOCATION_REASONS;
/** The most precise first: after a replay, a journal has the same revocation in all three. */
const KINDS: readonly string[] = [CERTIFICATE.name, REVOKED_SERIAL.name, COMPROMISED_KEY.name];

/** The serial number of the certificate that an entry revokes, or whose key it blocks. */
export function revokedSerialOf({ kind, id, fields }: Draft): string | undefined {
  if (kind === CERTIFICATE.name) return 'revoked' in fields ? id : undefined;
  if (kind === REVOKED_SERIAL.name) return id;
  const serial = kind === COMPROMISED_KEY.name && registerObject(fields['made'])['serial'];
  return typeof serial === 'string' ? serial : undefined;
}

/** By the key of each entry, the lost certificates that it revokes, or whose key it blocks. */
export function findLostCertificates(
  entries: JournalEntries,
  issuers: Issuers,
): ReadonlyMap<string, ReadonlySet<LostCertificate>> {
  const bySerial = new Map<string, LostCertificate>();
  const byEntry = new Map<string, Set<LostCertificate>>();
  const all = [...entries.values()];
  for (const entry of KINDS.flatMap((name) => all.filter(({ kind }) => kind === name))) {
    const serial = revokedSerialOf(entry);
    if (serial === undefined) continue;
    const revocations = lostRevocations(entry, issuers.get(serial));
    if (revocations.length === 0) continue;
    const lost = bySerial.getOrInsert(serial, { serial, revocations: [] });
    for (const each of revocations) {
      if (lost.revocations.every(({ reason }) => reason !== each.reason))
        lost.revocations.push(each);
    }
    const { spki } = entry.fields;
    const keys = typeof spki === 'string' ? [entry, compromiseKey(spki)] : [entry];
    for (const key of keys.map(keyText)) byEntry.getOrInsert(key, new Set()).add(lost);
  }
  return byEntry;
}

/** Issuers can share a serial number, so an entry may also revoke a certificate that is stored. */
export function lostPart(entry: Draft, issuers: Issuers): Draft {
  if (entry.kind !== REVOKED_SERIAL.name) return entry;
  const entries = REVOKED_SERIAL.read(entry, 'entries').filter(
    (text) => readSerialEntry(text)?.ca !== issuers.get(entry.id),
  );
  return { ...entry, fields: { ...entry.fields, entries } };
}

/** `issuer` is that of the stored certificate with the entry's serial number. */
function lostRevocations(entry: Draft, issuer: string | undefined): readonly Revocation[] {
  const { kind, fields } = entry;
  if (kind === COMPROMISED_KEY.name) return issuer === undefined ? compromiseIn(entry, 'made') : [];
  if (kind === REVOKED_SERIAL.name) {
    const atMs = Number(fields['added']);
    return entriesOf(entry).flatMap(({ ca, reason }) => (ca === issuer ? [] : { atMs, reason }));
  }
  const { at, value } = fields['revoked'] as First<string>;
  const revoked = readSerialEntry(value);
  if (revoked === undefined || revoked.ca === issuer) return [];
  return [{ atMs: timestampMs(at), reason: revoked.reason }, ...compromiseIn(entry, 'compromise')];
}

function compromiseIn({ fields }: Draft, field: string): readonly Revocation[] {
  const { atMs } = registerObject(fields[field]);
  return typeof atMs === 'number' ? [{ atMs, reason: keyCompromise }] : [];
}
