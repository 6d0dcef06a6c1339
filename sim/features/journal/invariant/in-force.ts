// Which versions of a record take authority away, and whether a node still honours one.
// Invariant: it uses none of the journal's rules.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Schema } from '../../../../core/crdt/schema.ts';
import type { OperatorProof } from '../../../../core/features/operators/contract.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { regressedField } from '../../../check/content.ts';
import type { DiskView } from '../../../world/observation.ts';
import { exceeds, isActive, isBehind, type Rights, rightsOf } from '../../operators/rights.ts';
import { entryExpiryMs, serialEntries } from '../../revocation/invariant/imports.ts';

/** How long a CRL lists a certificate after its expiry. */
export const LISTED_MS: number = 2 * DAY_MS;

export interface Database {
  readonly schema: Schema;
  readonly disk: DiskView;
  /** The latest true time at which the node has started. */
  readonly startedMs: number;
  /** The latest time, true or by its own clock, at which it has replayed or held entries. */
  readonly shownMs: number;
}

/** By kind, the fields in which a version withdraws something. */
const WITHDRAWING: { readonly [kind: string]: (fields: StoredRecord['fields']) => string[] } = {
  certificate: (fields) => present(fields, 'revocation', 'recall'),
  'revoked-serial': () => ['entries'],
  'compromised-key': () => ['made'],
  account: ({ status, key }) => [
    ...(status === 'valid' ? [] : ['status']),
    ...((key as { readonly version: number }).version > 1 ? ['key'] : []),
  ],
  authorization: ({ status }) =>
    status === 'deactivated' || status === 'revoked' ? ['status'] : [],
  order: (fields) => present(fields, 'canceled'),
  eab: (fields) => [
    ...(fields['status'] === 'revoked' ? ['status'] : []),
    ...present(fields, 'used'),
  ],
  node: ({ status }) => (status === 'removed' ? ['status'] : []),
  'ca-revocation': () => ['made'],
  'ca-subordinate': () => ['made'],
  'ca-file': (fields) => present(fields, 'withdrawn'),
  'ca-issuer': (fields) => present(fields, 'withdrawn'),
  'ca-chain': (fields) => present(fields, 'withdrawn'),
};

/** Any version of an operator may have replaced a token or a role. */
export function withdraws(record: StoredRecord): boolean {
  return record.kind === 'operator' || withdrawingFields(record).length > 0;
}

export function withdrawingFields({ kind, fields }: StoredRecord): readonly string[] {
  return WITHDRAWING[kind]?.(fields) ?? [];
}

/** A field of this version that is not in force in the database. Operators are judged at login. */
export function undoneField(version: StoredRecord, database: Database): string | undefined {
  const { kind, id, fields } = version;
  const held = database.disk.get(kind, id);
  return withdrawingFields(version).find((field) => {
    if (field === 'revocation') return !isRevoked(version, database);
    if (field === 'entries') return !hasEntries(version, database);
    if (field === 'key') return held === undefined || isBehind(held, version, 'key');
    // Any report blocks the key, even a later one.
    if (kind === 'compromised-key') return held === undefined;
    // A recall has done its work once the certificate is revoked.
    if (field === 'recall' && ('revocation' in fields || held?.fields['revocation'])) return false;
    if (field === 'recall' && database.disk.get('revoked-serial', id)) return false;
    // These give no authority while they are missing, or once they have expired.
    if (['certificate', 'authorization', 'order'].includes(kind)) {
      if (held === undefined || endMs(version) < database.shownMs) return false;
    }
    const wanted = { [field]: fields[field]! };
    return !held || regressedField(database.schema, kind, wanted, held.fields) !== undefined;
  });
}

/** Why this version of an operator rules out a login that a node with `held` has admitted. */
export function refusalBy(
  version: StoredRecord,
  held: StoredRecord,
  proof: OperatorProof | undefined,
  admitted: Rights,
): string | undefined {
  if (!isActive(version)) return 'was disabled or deleted';
  // A single sign-on login proves the person's present role.
  if (proof === undefined) return undefined;
  if (proof.kind === 'session' && proof.sinceMs <= Number(version.fields['ended']))
    return 'had logged out';
  const register = proof.kind === 'certificate' ? 'certificate' : 'credential';
  const hashOf = (operator: StoredRecord) => registerMember(operator, register, 'hash');
  if (isBehind(held, version, register) && hashOf(held) !== hashOf(version))
    return `had their ${register} replaced`;
  const hasOldRights = ['role', 'rank', 'cas'].some((name) => isBehind(held, version, name));
  return hasOldRights && exceeds(admitted, rightsOf(version)) ? 'was demoted' : undefined;
}

/** As the certificate itself or as its serial number, for as long as a CRL must list it. */
function isRevoked(version: StoredRecord, { disk, startedMs }: Database): boolean {
  if (endMs(version) + LISTED_MS < startedMs) return true;
  const held = disk.get('certificate', version.id);
  const ca = String(registerMember(version, 'made', 'ca'));
  const entries = serialEntries(disk.get('revoked-serial', version.id), ca);
  if (!('compromise' in version.fields))
    return held?.fields['status'] === 'revoked' || entries.length > 0;
  return (
    held?.fields['compromise'] !== undefined ||
    entries.some(({ reason }) => reason === REVOCATION_REASONS.keyCompromise)
  );
}

function hasEntries({ kind, id, fields }: StoredRecord, { disk, startedMs }: Database): boolean {
  if (disk.get('certificate', id)?.fields['status'] === 'revoked') return true;
  const held = (disk.get(kind, id)?.fields['entries'] ?? []) as readonly string[];
  return (fields['entries'] as readonly string[]).every((entry) => {
    return held.includes(entry) || entryExpiryMs(entry) + LISTED_MS < startedMs;
  });
}

function endMs(record: StoredRecord): number {
  const member = record.kind === 'certificate' ? 'notAfterMs' : 'expiresMs';
  return Number(registerMember(record, 'made', member) ?? Infinity);
}

function present(fields: StoredRecord['fields'], ...names: string[]): string[] {
  return names.filter((name) => name in fields);
}
