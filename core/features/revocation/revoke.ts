// Revokes a certificate for an operator or for a recall.
// Invariant: repeating the command changes nothing, and returns the current state.

import { sameJson } from '../../crdt/canonical.ts';
import { storedStatus } from '../../crdt/fields.ts';
import type { Json } from '../../lib/json.ts';
import { isRevocationReason } from '../../lib/revocation-reason.ts';
import { isWithin } from '../../lib/role.ts';
import { REVOCATION_REASONS } from '../../lib/x509.ts';
import { done, refusal } from '../../runtime/result.ts';
import { LOCAL } from '../acme/accounts/commands.ts';
import type { Transaction } from '../acme/app.ts';
import { revoke } from '../acme/certificates/certificate.ts';
import { revocationReason } from '../acme/certificates/compromise.ts';
import { missingCrl } from '../acme/certificates/missing-crl.ts';
import { CERTIFICATE, isSerial } from '../acme/records/kinds.ts';
import { activeRecall } from '../acme/records/recall.ts';
import { certificateSpec, issuedCertificate } from '../acme/records/records.ts';
import { cancelWith } from '../acme/star/auto-renewal.ts';
import { INVALID_REASON } from './recall.ts';

export interface RevokeCommand {
  /** Hexadecimal. */
  readonly serial: string;
  /** RFC 5280 §5.3.1. */
  readonly reason?: number;
  /** Revoke only if the certificate is still under exactly this recall. */
  readonly recall?: Json;
  /** Revoke only if one of these CAs issued it. */
  readonly cas?: readonly string[];
}

export function revokeStored(tx: Transaction, command: RevokeCommand, by: string = LOCAL) {
  const { serial, reason = REVOCATION_REASONS.unspecified, recall, cas } = command;
  const invalid = invalidRevocation(serial, reason);
  if (invalid) return invalid;
  const certificate = issuedCertificate(tx, serial);
  if (!certificate || !isWithin(cas, certificateSpec(certificate).ca)) {
    const fix =
      'check the serial number with akamu cert list, or have an administrator revoke it with --without-certificate (POST /admin/revoke-serial)';
    return refusal('not_found', 'certificate not found', fix);
  }
  const stands = (activeRecall(tx, certificate) ?? null) as Json;
  const isWanted = recall === undefined || sameJson(stands, recall);
  const isNew =
    isWanted &&
    revoke(tx, certificate, reason, { by, ...(recall !== undefined && { via: 'recall' }) });
  // STAR renewals continue if the certificate is being replaced, unless their key is compromised.
  const isReplaced = reason === REVOCATION_REASONS.superseded || recall !== undefined;
  const goesOn = isReplaced && reason !== REVOCATION_REASONS.keyCompromise;
  if (isNew && !goesOn) cancelWith(tx, certificate);
  const current = tx.get('certificate', serial)!;
  const missing = missingCrl(tx, current);
  return done({
    serial,
    names: certificateSpec(current).identifiers.map(({ value }) => value),
    status: storedStatus(current, 'status'),
    reason: revocationReason(current) ?? REVOCATION_REASONS.unspecified,
    revokedMs: CERTIFICATE.read(current, 'revocation')?.atMs ?? null,
    changed: isNew,
    ...(missing && { missingCrl: missing }),
  });
}

export function invalidRevocation(serial: string, reason: number) {
  if (!isSerial(serial)) {
    const fix = 'use lowercase hex with an even number of digits and no colons';
    return refusal('invalid_request', 'invalid serial number', fix);
  }
  return isRevocationReason(reason) ? undefined : INVALID_REASON;
}
