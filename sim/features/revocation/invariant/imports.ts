// Compares the records before and after each import with its items and its response.
// Detects: an item that is acknowledged but not stored, or skipped without cause; a replaced
// certificate; a lost date or reason; a certificate that loses its revocation; a dry run that writes.

import { registerMember, storedStatus } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { REVOKED_SERIAL } from '../../../../core/features/acme/records/revoked-serial.ts';
import type { Revocation } from '../../../../core/features/acme/records/serial-entry.ts';
import type { ImportItem, ImportOutcome } from '../../../../core/features/revocation/import.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import type { Checker } from '../../../check/checker.ts';
import { type Call, commandChecker } from '../../operators/command-checker.ts';

const INVARIANT = 'an import stores what it accepts, and undoes nothing';

export function imports(): Checker {
  return commandChecker({ name: 'imports', invariant: INVARIANT, kinds: ['import'] }, (call) => {
    if (call.status !== 200) return undefined;
    for (const [index, item] of call.command.items.entries()) {
      const { certificate, revocation } = call.value.results[index]!;
      const error =
        certificateError(call, item, certificate) ?? revocationError(call, item, revocation);
      if (error !== undefined) return [`certificate/${item.serial}`, `${item.serial} ${error}`];
    }
    return undefined;
  });
}

/** The revocations by one issuer that were imported without their certificate. */
export function serialEntries(record: StoredRecord | undefined, ca: string): readonly Revocation[] {
  return (REVOKED_SERIAL.stored(record, 'entries') ?? [])
    .map((entry) => entry.split(' '))
    .filter(([issuer]) => issuer === ca)
    .map(([, atMs, reason]) => ({ atMs: Number(atMs), reason: Number(reason) }));
}

/** When the certificate of a replayed entry expires. An imported entry does not say, and gives NaN. */
export function entryExpiryMs(entry: string): number {
  return Number(entry.split(' ')[3]);
}

function certificateError(
  { before, after, command, wallMs }: Call<'import'>,
  { ca, serial, certificate }: ImportItem,
  outcome: ImportOutcome | undefined,
): string | undefined {
  if (certificate === undefined || outcome === 'untrusted-issuer') return undefined;
  if (outcome === 'expired')
    return certificate.notAfterMs > wallMs ? 'is skipped before it expires' : undefined;
  const stored = after('certificate', serial);
  const der = stored && registerMember(stored, 'made', 'der');
  if (outcome !== 'imported') return der ? undefined : `is missing, but reported as ${outcome}`;
  if (command.dryRun) return der ? 'is stored by a dry run' : undefined;
  if (before('certificate', serial)?.fields['made']) return 'is replaced';
  if (der !== certificate.der) return 'is not stored';
  const wasRevoked = serialEntries(before('revoked-serial', serial), ca).length > 0;
  return wasRevoked && storedStatus(stored!, 'status') !== 'revoked'
    ? 'loses its revocation'
    : undefined;
}

function revocationError(
  { before, after, command }: Call<'import'>,
  item: ImportItem,
  outcome: ImportOutcome | undefined,
): string | undefined {
  if (command.dryRun || (outcome !== 'imported' && outcome !== 'known')) return undefined;
  const stored = revocationsIn(after, item);
  if (stored.length === 0) return 'is not revoked';
  const { atMs, reason } = item.revocation!;
  const isFirst = outcome === 'imported' && revocationsIn(before, item).length === 0;
  if (isFirst && !stored.some((each) => each.atMs === atMs)) return 'loses its revocation date';
  const needsReason = isFirst || reason === REVOCATION_REASONS.keyCompromise;
  return needsReason && !stored.some((each) => each.reason === reason)
    ? 'loses its revocation reason'
    : undefined;
}

function revocationsIn(
  lookup: Call<'import'>['after'],
  { ca, serial }: ImportItem,
): readonly Revocation[] {
  const certificate = lookup('certificate', serial);
  const own = certificate && CERTIFICATE.read(certificate, 'revocation');
  const entries = serialEntries(lookup('revoked-serial', serial), ca);
  if (own === undefined) return entries;
  const isCompromised = 'compromise' in certificate!.fields;
  return [...entries, isCompromised ? { ...own, reason: REVOCATION_REASONS.keyCompromise } : own];
}
