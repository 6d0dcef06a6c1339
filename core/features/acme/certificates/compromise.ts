// Keys that were reported as compromised, by a keyCompromise revocation from the key's holder or an
// operator. Such a key is never certified again and cannot open an account (CA/Browser Forum BR
// 6.1.1.3). Otherwise a client that reuses its key on renewal would soon be back with it.
// Invariant: a report is permanent.

import { registerMember } from '../../../crdt/fields.ts';
import { first } from '../../../crdt/lattice.ts';
import type { Draft, RecordKey } from '../../../crdt/record.ts';
import { explanationText } from '../../../lib/explanation.ts';
import type { Json } from '../../../lib/json.ts';
import { REVOCATION_REASONS } from '../../../lib/x509.ts';
import type { Transaction } from '../app.ts';
import { CERTIFICATE, COMPROMISED_KEY } from '../records/kinds.ts';
import { certificateSpec } from '../records/records.ts';

export const COMPROMISED = {
  problem: 'this key was reported as compromised',
  fix: 'generate a new key',
};

/** The record that marks a key as compromised. `spkiHash` is as in `KeyInfo`. */
export function compromiseKey(spkiHash: string): RecordKey {
  return { kind: 'compromised-key', id: spkiHash };
}

/** The error detail for a compromised key; undefined if the key may be used. */
export function compromiseRefusal(tx: Transaction, spkiHash: string): string | undefined {
  return tx.get(COMPROMISED_KEY.name, spkiHash) && explanationText(COMPROMISED);
}

/** Records that a certificate's key is compromised. */
export function reportCompromise(tx: Transaction, certificate: Draft): void {
  const { spkiHash } = certificateSpec(certificate);
  const report = first(tx.timestamp(), { atMs: tx.now.wallMs, serial: certificate.id });
  tx.put(CERTIFICATE, certificate.id, { compromise: report });
  if (tx.get(COMPROMISED_KEY.name, spkiHash) === undefined)
    tx.put(COMPROMISED_KEY, spkiHash, { made: report });
}

/** Does the same for certificates that an older version revoked for key compromise. */
export function noteCompromises(tx: Transaction, serials: readonly string[]): void {
  tx.need(serials.map((id) => ({ kind: 'certificate', id })));
  const found = serials.map((id) => tx.get('certificate', id)).filter((one) => one !== undefined);
  const unnoted = found.filter((certificate) => !isCompromised(certificate));
  tx.need(unnoted.map((certificate) => compromiseKey(certificateSpec(certificate).spkiHash)));
  for (const certificate of unnoted) reportCompromise(tx, certificate);
}

/** Whether a certificate's key was reported as compromised, at revocation or later. */
export function isCompromised(certificate: Pick<Draft, 'fields'>): boolean {
  return CERTIFICATE.read(certificate, 'compromise') !== undefined;
}

/** The revocation reason (RFC 5280 §5.3.1). A later report of key compromise takes precedence. */
export function revocationReason(certificate: Draft): Json | undefined {
  if (isCompromised(certificate)) return REVOCATION_REASONS.keyCompromise;
  return registerMember(certificate, 'revocation', 'reason');
}
