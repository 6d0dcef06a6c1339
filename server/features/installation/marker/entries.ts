// The changes that a node's marker remembers, and how to tell whether a database still has them.
// Invariant: an entry that holds for a record also holds for every later version of that record.

import { isTimestamp, timestampMs } from '../../../../core/crdt/hlc.ts';
import type { Draft, RecordKey } from '../../../../core/crdt/record.ts';
import { count, object, optional, string, type TypeOf, time } from '../../../../core/crdt/shape.ts';
import { revocationReason } from '../../../../core/features/acme/certificates/compromise.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import {
  REVOKED_SERIAL,
  showsRevocation,
} from '../../../../core/features/acme/records/revoked-serial.ts';
import { CA_CHAIN, CA_ISSUER, CA_REVOCATION } from '../../../../core/features/ca/records.ts';
import { OPERATOR, operatorName, ssoIssuer } from '../../../../core/features/operators/operator.ts';
import { formatTime, pluralize } from '../../../../core/lib/time.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import type { Store } from '../../../../io/store/store.ts';

/** The marker keeps this many revoked certificates. An older database lacks the latest ones first. */
export const MAX_REVOCATIONS = 1000;
const LOAD_PAGE = 500;

interface EntryType {
  readonly kind: string;
  readonly noun: string;
  readonly holds: (record: Draft | undefined) => boolean;
  readonly describe: (record: Draft) => { label: string; atMs?: number; expiresMs?: number };
}

const exists: EntryType['holds'] = (record) => record !== undefined;

const TYPES = {
  'ca-key': { kind: CA_ISSUER.name, noun: 'CA key', holds: exists, describe: describeKey },
  'ca-key-withdrawal': {
    kind: CA_ISSUER.name,
    noun: 'CA key withdrawal',
    holds: (record) => record === undefined || CA_ISSUER.read(record, 'withdrawn') !== undefined,
    describe: describeKey,
  },
  // Revoking a key covers only the certificates of it that the database knows.
  'ca-chain': {
    kind: CA_CHAIN.name,
    noun: 'CA chain',
    holds: exists,
    describe: (record) => {
      const { ca, own, notAfterMs } = CA_CHAIN.read(record, 'made');
      const serials = own.map(({ serial }) => serial).join(', ');
      return { label: `${ca}, intermediate ${serials}`, expiresMs: notAfterMs };
    },
  },
  'ca-revocation': {
    kind: CA_REVOCATION.name,
    noun: 'CA revocation',
    holds: exists,
    describe: (record) => ({ label: CA_REVOCATION.read(record, 'made').serial }),
  },
  operator: { kind: OPERATOR.name, noun: 'operator', holds: exists, describe: describeOperator },
  'operator-removal': {
    kind: OPERATOR.name,
    noun: 'operator removal',
    holds: (record) =>
      record === undefined || SCHEMA.isTombstone(record) || record.fields['status'] === 'disabled',
    describe: describeOperator,
  },
  // Without the record, the person's next login would create it again.
  'disabled-sso-operator': {
    kind: OPERATOR.name,
    noun: 'disabled single sign-on operator',
    holds: (record) => record?.fields['status'] === 'disabled' && ssoIssuer(record) !== undefined,
    describe: describeOperator,
  },
  revocation: {
    kind: CERTIFICATE.name,
    noun: 'revocation',
    holds: showsRevocation,
    describe: describeRevocation,
  },
} satisfies { readonly [type: string]: EntryType };

type TypeName = keyof typeof TYPES;
const TYPE_NAMES = Object.keys(TYPES) as TypeName[];
const URGENCY: { readonly [type in TypeName]: number } = {
  'ca-revocation': 0,
  'ca-key-withdrawal': 0,
  'ca-key': 1,
  'operator-removal': 2,
  'disabled-sso-operator': 2,
  revocation: 3,
  'ca-chain': 4,
  operator: 5,
};

/** `id` is that of the record, and `label` is how an operator knows it. */
export const isEntry = object({
  type: (value): value is TypeName => TYPE_NAMES.some((name) => name === value),
  id: string,
  label: string,
  atMs: optional(count),
  expiresMs: optional(time),
});
export type MarkerEntry = TypeOf<typeof isEntry>;

/** The entry for this version of a record. Of the types that hold, the last in the table wins. */
export function entryFor(record: Draft): MarkerEntry | undefined {
  const kind = record.kind === REVOKED_SERIAL.name ? CERTIFICATE.name : record.kind;
  const type = TYPE_NAMES.findLast((name) => {
    return TYPES[name].kind === kind && TYPES[name].holds(record);
  });
  return type && { type, id: record.id, ...TYPES[type].describe(record) };
}

/** The losses that do the most harm first, and of those the newest. */
export function byUrgency(entries: readonly MarkerEntry[]): readonly MarkerEntry[] {
  const rank = ({ type }: MarkerEntry): number => URGENCY[type];
  return entries.toSorted((a, b) => rank(a) - rank(b) || (b.atMs ?? 0) - (a.atMs ?? 0));
}

export function recordKey({ type, id }: MarkerEntry): RecordKey {
  return { kind: TYPES[type].kind, id };
}

export function holds({ type }: MarkerEntry, record: Draft | undefined): boolean {
  return TYPES[type].holds(record);
}

export function isCurrent({ expiresMs }: MarkerEntry, nowMs: number): boolean {
  return expiresMs === undefined || nowMs <= expiresMs;
}

/** The entries that a database lacks, except those of certificates that have expired. */
export async function findMissing(
  entries: readonly MarkerEntry[],
  database: Pick<Store, 'load'>,
  nowMs: number,
): Promise<readonly MarkerEntry[]> {
  const missing: MarkerEntry[] = [];
  for (let start = 0; start < entries.length; start += LOAD_PAGE) {
    const page = entries.slice(start, start + LOAD_PAGE);
    const records = await database.load(page.map(recordKey));
    const absent = page.filter((entry, index) => !holds(entry, records[index]));
    // A revocation may have been imported without its certificate.
    const serials = await database.load(
      absent.map(({ id }) => ({ kind: REVOKED_SERIAL.name, id })),
    );
    missing.push(...absent.filter(({ type }, index) => type !== 'revocation' || !serials[index]));
  }
  return missing.filter((entry) => isCurrent(entry, nowMs));
}

/** Such as "1 operator and 2 revocations". */
export function summarize(entries: readonly MarkerEntry[]): string {
  const counts = TYPE_NAMES.flatMap((type) => {
    const { length } = entries.filter((entry) => entry.type === type);
    if (length === 0) return [];
    return `${length >= MAX_REVOCATIONS ? 'at least ' : ''}${pluralize(length, TYPES[type].noun)}`;
  });
  return [counts.slice(0, -1).join(', '), counts.at(-1)].filter(Boolean).join(' and ');
}

export function entryText({ type, label }: MarkerEntry): string {
  return `${TYPES[type].noun}: ${label}`;
}

/** `atMs` is when it was stored, which for an imported revocation is later than its date. */
function describeRevocation(record: Draft): ReturnType<EntryType['describe']> {
  if (record.kind === REVOKED_SERIAL.name) {
    return { label: record.id, atMs: REVOKED_SERIAL.read(record, 'added') };
  }
  const { at, value } = CERTIFICATE.stored(record, 'revocation') ?? {};
  const atMs = isTimestamp(at) ? timestampMs(at) : (value?.atMs ?? 0);
  // Revoking it again for any other reason would leave its key usable.
  const isCompromised = revocationReason(record) === REVOCATION_REASONS.keyCompromise;
  const label = isCompromised ? `${record.id} (keyCompromise)` : record.id;
  return { label, atMs, expiresMs: certificateSpec(record).notAfterMs };
}

function describeKey(record: Draft): { label: string } {
  const { ca, atMs } = CA_ISSUER.read(record, 'made');
  return { label: `${ca}, added ${formatTime(atMs)}` };
}

function describeOperator(record: Draft): { label: string } {
  return { label: operatorName(record) };
}
