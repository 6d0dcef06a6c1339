// The reference model for what a revocation stores, from a client or an operator (RFC 5280 §5.3.1).

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import type { Changes, Lookup, Scene } from '../../outcome.ts';

/** A recall or a replacement can be stored before its certificate. */
export function issued(lookup: Lookup, serial: string): StoredRecord | undefined {
  const record = lookup('certificate', serial);
  return record && 'made' in record.fields ? record : undefined;
}

/** Undefined if nothing changes: a revoked certificate can only gain a report of key compromise. */
export function revocation(
  certificate: StoredRecord,
  reason: number,
  actor: object,
  { before, nowMs }: Scene,
): Changes | undefined {
  const { id: serial, fields } = certificate;
  const isRevoked = fields['status'] === 'revoked';
  const isCompromise = reason === REVOCATION_REASONS.keyCompromise;
  if (isRevoked && (!isCompromise || 'compromise' in fields)) return undefined;
  const { spkiHash, identifiers } = certificateSpec(certificate);
  const names = [...new Set(identifiers.map(({ value }) => value))].join();
  const report = { atMs: nowMs, serial };
  const isNewKey = isCompromise && before('compromised-key', spkiHash) === undefined;
  const [why] = Object.entries(REVOCATION_REASONS).find(([, code]) => code === reason)!;
  return {
    writes: {
      [`certificate/${serial}`]: {
        ...(!isRevoked && { status: 'revoked', revocation: { atMs: nowMs, reason } }),
        ...(isCompromise && { compromise: report }),
      },
      ...(isNewKey && { [`compromised-key/${spkiHash}`]: { made: report } }),
    },
    events: [{ event: 'certificate-revoked', serial, reason, why, names, ...actor }],
  };
}

/** Whether a certificate needs a CRL that this node cannot sign. */
export function isCrlMissing(certificate: StoredRecord, { policy, nowMs }: Scene): boolean {
  const { ca, notAfterMs } = certificateSpec(certificate);
  return notAfterMs > nowMs && !policy.cas.some(({ id }) => id === ca);
}
