// The lines of an imported index.txt that could not be applied. Each may stand for a certificate that
// clients accept, although it is missing here or the old CA has withdrawn it.
// Invariant: a line changes no certificate's status. It must not expire or be deleted, because a node
// that does not know its kind keeps it, and the digests would differ.

import { canonical, sameJson } from '../../crdt/canonical.ts';
import { field, kind, type Value } from '../../crdt/kind.ts';
import { last } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import { flag, object, optional, text, time } from '../../crdt/shape.ts';
import { toBase64Url } from '../../lib/bytes.ts';
import { done, refusal } from '../../runtime/result.ts';
import { LOCAL } from '../acme/accounts/commands.ts';
import type { Transaction } from '../acme/app.ts';
import { CERTIFICATE, isSerial } from '../acme/records/kinds.ts';
import {
  entriesOf,
  REVOKED_SERIAL,
  revokingIssuers,
  serialKeys,
  showsRevocation,
} from '../acme/records/revoked-serial.ts';
import { configuredCaId } from '../ca/policy.ts';
import { audit } from './events.ts';
import { IMPORT_PAGE } from './import.ts';

export const LINE_STATUSES = ['valid', 'on-hold', 'revoked'] as const;
/** A longer subject is cut, so that the line fits a record on every release. */
const MAX_SUBJECT_LENGTH = 1000;
/** The most lines to vouch for in one command. Each gets an audit event. */
export const VOUCH_PAGE = 20;

/** Its ID starts with the serial number. Like imported certificates, it is not journaled. */
export const INDEX_LINE = kind('index-line', {
  fields: {
    line: field.last(
      object({
        serial: isSerial,
        subject: text,
        notAfterMs: time,
        revokedMs: optional(time),
        isHeld: flag,
        /** Another certificate was stored with this serial number. */
        isMismatch: flag,
        /** Absent if the import could not tell which CA the file belongs to. */
        ca: optional(text),
        addedMs: time,
      }),
    ),
    /** The line's status when an administrator vouched for it. */
    vouched: field.last(text),
  },
  required: ['line'],
  journal: 'never',
});

export type StoredLine = Value<typeof INDEX_LINE, 'line'>;
export type UnappliedLine = Omit<StoredLine, 'addedMs'>;

/** What a node knows about serial numbers. */
export interface SerialView {
  readonly nowMs: number;
  readonly get: (kind: string, serial: string) => Draft | undefined;
  /** The configured CA that an issuer belongs to. */
  readonly caOf: (issuer: string) => string | undefined;
}

/** Adds the lines that are not settled, and updates stored ones. `source` is the file's name. */
export function noteIndexLines(
  tx: Transaction,
  { lines, source }: { readonly lines: readonly UnappliedLine[]; readonly source: string },
  by: string = LOCAL,
) {
  if (lines.length > IMPORT_PAGE) return tooMany(IMPORT_PAGE);
  const byId = new Map(lines.map((line) => [lineId(tx, line), line]));
  tx.need([...lineKeys([...byId.keys()]), ...lines.flatMap(({ serial }) => serialKeys(serial))]);
  let count = 0;
  for (const [id, line] of byId) if (store(tx, id, line)) count++;
  if (count > 0) audit(tx, { kind: 'index-lines-noted', count, source, by });
  return done({ changed: count });
}

/** Accepts that these lines stay unapplied, until an import revokes them. */
export function vouchForLines(
  tx: Transaction,
  { ids }: { readonly ids: readonly string[] },
  by: string = LOCAL,
) {
  if (ids.length > VOUCH_PAGE) return tooMany(VOUCH_PAGE);
  tx.need(lineKeys(ids));
  const records = [...new Set(ids)].map((id) => tx.get(INDEX_LINE.name, id));
  if (!records.every((record) => record !== undefined)) {
    const next = {
      fix: 'list the lines with',
      command: 'akamu cert vouch --index-lines --dry-run',
    };
    return refusal('not_found', 'line not found', next);
  }
  const changed = records.filter((record) => !isVouched(record));
  for (const record of changed) {
    const line = INDEX_LINE.read(record, 'line');
    const vouched = last(INDEX_LINE.stored(record, 'vouched'), tx.timestamp(), statusOf(line));
    tx.put(INDEX_LINE, record.id, { vouched });
    audit(tx, { kind: 'index-line-vouched', serial: line.serial, subject: line.subject, by });
  }
  return done({ changed: changed.length });
}

/** Whether the line's certificate has expired, is revoked, or is stored and rightly valid. */
export function isSettled(line: StoredLine, { nowMs, get, caOf }: SerialView): boolean {
  if (line.notAfterMs <= nowMs) return true;
  const certificate = get(CERTIFICATE.name, line.serial);
  if (describes(line, certificate) && (statusOf(line) === 'valid' || showsRevocation(certificate)))
    return true;
  const revoked = get(REVOKED_SERIAL.name, line.serial);
  if (line.ca !== undefined) {
    const ca = caOf(line.ca);
    return [certificate, revoked].flatMap(revokingIssuers).some((issuer) => caOf(issuer) === ca);
  }
  // CAs can share serial numbers, so an earlier revocation with another date may be another CA's.
  const entries = revoked ? entriesOf(revoked) : [];
  return entries.some(({ atMs }) => atMs === line.revokedMs || atMs >= line.addedMs);
}

/** Whether the line is about this certificate, which has its serial number. */
export function describes(line: StoredLine, certificate: Draft | undefined): boolean {
  const spec = CERTIFICATE.stored(certificate, 'made')?.value;
  return !line.isMismatch && spec?.notAfterMs === line.notAfterMs;
}

export function isVouched(record: Draft): boolean {
  const vouched = INDEX_LINE.read(record, 'vouched');
  const status = statusOf(INDEX_LINE.read(record, 'line'));
  return status === 'valid' ? vouched !== undefined : vouched === status;
}

export function statusOf({ revokedMs, isHeld }: UnappliedLine): (typeof LINE_STATUSES)[number] {
  if (revokedMs !== undefined) return 'revoked';
  return isHeld ? 'on-hold' : 'valid';
}

/** Returns whether anything has changed. A later import removes neither a revocation nor the CA. */
function store(tx: Transaction, id: string, given: UnappliedLine): boolean {
  const nowMs = tx.now.wallMs;
  const stored = INDEX_LINE.stored(tx.get(INDEX_LINE.name, id), 'line');
  const subject = given.subject.slice(0, MAX_SUBJECT_LENGTH);
  const line = { addedMs: nowMs, ...stored?.value, ...given, subject };
  const view: SerialView = {
    nowMs,
    get: (name, serial) => tx.get(name, serial),
    caOf: (issuer) => configuredCaId(tx.policy, issuer),
  };
  if (stored ? sameJson(stored.value, line) : isSettled(line, view)) return false;
  tx.put(INDEX_LINE, id, { line: last(stored, tx.timestamp(), line) });
  return true;
}

function lineId(tx: Transaction, { serial, subject, notAfterMs }: UnappliedLine): string {
  return `${serial}.${toBase64Url(tx.primitives.sha256(canonical([subject, notAfterMs])))}`;
}

function lineKeys(ids: readonly string[]) {
  return ids.map((id) => ({ kind: INDEX_LINE.name, id }));
}

function tooMany(limit: number) {
  return refusal('too_large', 'too many lines', `send at most ${limit} at a time`);
}
