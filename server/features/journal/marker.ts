// Turns the marker of an earlier release (server/features/ca/marker.ts), and the CRLs that were saved
// next to it, into journal entries for the withdrawals that a database lacks.
// Invariant: whatever the marker would report as lost is either repaired by an entry, or returned.

import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Draft, StoredRecord } from '../../../core/crdt/record.ts';
import { CERTIFICATE, COMPROMISED_KEY } from '../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../core/features/acme/records/records.ts';
import {
  REVOKED_SERIAL,
  showsRevocation,
} from '../../../core/features/acme/records/revoked-serial.ts';
import {
  type SerialEntry,
  serialEntryText,
} from '../../../core/features/acme/records/serial-entry.ts';
import { CA_FILE, caFileId, readCaFile } from '../../../core/features/ca/files.ts';
import { CA_CHAIN, CA_ISSUER } from '../../../core/features/ca/records.ts';
import { SOME_OPERATOR } from '../../../core/features/operators/journal-rule.ts';
import { OPERATOR } from '../../../core/features/operators/operator.ts';
import { withPrefix } from '../../../core/lib/explanation.ts';
import { ownValue } from '../../../core/lib/json.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { entriesFor } from '../../../core/runtime/journal.ts';
import { readError } from '../../../io/files/operator-file.ts';
import { parseCrl } from '../../../io/pki/x509/crl-reader.ts';
import type { Store } from '../../../io/store/store.ts';
import { chunks } from '../../api/find.ts';
import type { Config } from '../../config/config.ts';
import type { LostRecord } from '../../node/journal/lines.ts';
import { caEntriesIn, fromMarker, type Marker, type MarkerEntry, type Warn } from '../ca/marker.ts';

type Database = Pick<Store, 'load'>;

/** Without a saved CRL, only a stored certificate can say who issued it. */
type KnownRevocation = Omit<SerialEntry, 'ca'> & { readonly ca?: string };

/** The kinds and nouns of the entries that say that a record exists. */
const RECORDS: { readonly [type: string]: readonly [kind: string, noun: string] } = {
  'ca-key': [CA_ISSUER.name, 'CA key'],
  'ca-chain': [CA_CHAIN.name, 'CA chain'],
  operator: [OPERATOR.name, 'operator'],
  revocation: [CERTIFICATE.name, 'revocation'],
};
const PAGE = 500;

export async function convertMarker(
  marker: Marker,
  config: Config,
  database: Database,
  warn: Warn,
): Promise<{ readonly entries: readonly Draft[]; readonly lost: readonly LostRecord[] }> {
  const revocations = await revocationEntries(knownRevocations(marker, warn), database);
  const repaired = new Set(revocations.map(({ id }) => id));
  return {
    entries: [
      ...(await newCaEntries(marker, config, database)),
      ...(marker.hadOperator ? [SOME_OPERATOR] : []),
      ...(await withdrawalEntries(marker.entries, database)),
      ...revocations,
    ],
    lost: recordsIn(marker).filter(({ id }) => !repaired.has(id)),
  };
}

/** The records that the marker expects a database to have. */
export function recordsIn({ entries }: Marker): readonly LostRecord[] {
  return entries.flatMap(({ type, id, label, expiresMs: untilMs }) => {
    const [kind, noun] = ownValue(RECORDS, type) ?? [];
    if (kind === undefined) return [];
    return { kind, id, text: `${noun}: ${label}`, ...(untilMs !== undefined && { untilMs }) };
  });
}

/** Leaves out the CRLs of retired roots that are stored under their CA's own ID. */
async function newCaEntries(marker: Marker, config: Config, database: Database): Promise<Draft[]> {
  const fresh: Draft[] = [];
  for (const entry of caEntriesIn(marker, config)) {
    const digest = entry.kind === CA_FILE.name && hash('sha256', readCaFile(entry).pem, 'buffer');
    const ids = digest ? config.ca.map(({ id }) => caFileId(id, digest)) : [];
    const rows = await database.load(ids.map((id) => ({ kind: CA_FILE.name, id })));
    if (rows.every((row) => row === undefined)) fresh.push(entry);
  }
  return fresh;
}

async function withdrawalEntries(
  entries: readonly MarkerEntry[],
  database: Database,
): Promise<Draft[]> {
  const idsOf = (...types: readonly string[]) =>
    entries.filter(({ type }) => types.includes(type)).map(({ id }) => id);
  // The marker does not say whether an operator was deleted or disabled.
  const operators = idsOf('operator-removal', 'disabled-sso-operator').map((id) => {
    return { kind: OPERATOR.name, id, fields: { status: 'disabled' } };
  });
  const keys = idsOf('ca-key-withdrawal').map((id) => ({ kind: CA_ISSUER.name, id }));
  const stored = (await database.load(keys)).filter((row) => row !== undefined);
  const withdrawn = fromMarker({ atMs: Date.now() });
  return [...operators, ...stored.map((row) => ({ ...row, fields: { withdrawn, ...row.fields } }))];
}

async function revocationEntries(
  known: ReadonlyMap<string, KnownRevocation>,
  database: Database,
): Promise<Draft[]> {
  const entries: Draft[] = [];
  for (const page of chunks([...known], PAGE)) {
    const load = ({ name }: { name: string }) =>
      database.load(page.map(([id]) => ({ kind: name, id })));
    const [certificates, serials] = await Promise.all([load(CERTIFICATE), load(REVOKED_SERIAL)]);
    for (const [at, [serial, revocation]] of page.entries()) {
      if (showsRevocation(certificates[at]) || showsRevocation(serials[at])) continue;
      entries.push(...revokedRecords(serial, revocation, certificates[at]));
    }
  }
  return [...entriesFor(SCHEMA, { records: entries, forget: [] }, 0)];
}

/** The records that this revocation would have left. */
function revokedRecords(
  serial: string,
  { ca, atMs, reason, notAfterMs }: KnownRevocation,
  certificate: StoredRecord | undefined,
): readonly Draft[] {
  if (certificate?.fields['made'] === undefined) {
    if (ca === undefined) return [];
    const entries = [serialEntryText({ ca, atMs, reason, notAfterMs })];
    return [{ kind: REVOKED_SERIAL.name, id: serial, fields: { entries, added: atMs } }];
  }
  const revocation = fromMarker({ atMs, reason });
  const fields = { ...certificate.fields, status: 'revoked', revocation };
  if (reason !== REVOCATION_REASONS.keyCompromise) return [{ ...certificate, fields }];
  const compromise = fromMarker({ atMs, serial });
  const { spkiHash } = certificateSpec(certificate);
  return [
    { ...certificate, fields: { ...fields, compromise } },
    { kind: COMPROMISED_KEY.name, id: spkiHash, fields: { made: compromise } },
  ];
}

/** By serial number. A CRL has the date, reason and issuer, but may be older than the marker. */
function knownRevocations(
  { file, entries }: Marker,
  warn: Warn,
): ReadonlyMap<string, KnownRevocation> {
  const known = new Map<string, KnownRevocation>();
  const prefix = `${basename(file, '.json')}.`;
  for (const name of readdirSync(dirname(file))) {
    // The issuer's ID, and then `latest` or the CRL's number.
    const [, ca] =
      (name.startsWith(prefix) && /^(.+)\.\w+\.crl$/.exec(name.slice(prefix.length))) || [];
    if (ca === undefined) continue;
    const path = join(dirname(file), name);
    try {
      const { revoked } = parseCrl(readFileSync(path));
      for (const { serial, atMs, reason } of revoked) known.set(serial, { ca, atMs, reason });
    } catch (error) {
      warn(withPrefix('cannot read the saved CRL ', readError(path, error)));
    }
  }
  for (const { type, id, label, atMs = Date.now(), expiresMs } of entries) {
    if (type !== 'revocation') continue;
    const listed = known.get(id) ?? { atMs, reason: REVOCATION_REASONS.unspecified };
    const isCompromised = label.endsWith('(keyCompromise)');
    const reason = isCompromised ? REVOCATION_REASONS.keyCompromise : listed.reason;
    known.set(id, { ...listed, reason, notAfterMs: expiresMs });
  }
  return known;
}
