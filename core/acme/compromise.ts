// Keys that were reported as compromised: by a revocation with that reason, from whoever has the key, or
// an operator.
// Such a key is certified never again, and opens no account (CA/Browser Forum BR 6.1.1.3). Clients
// that keep their key when they renew would otherwise be back with it the next day.
// Invariant: a key that is here stays here.

import type { Transaction } from '../contract/akamu.ts';
import { first } from '../crdt/lattice.ts';
import type { Draft, RecordKey } from '../crdt/record.ts';
import type { Json } from '../lib/json.ts';
import { certificateSpec, registerMember } from '../object/records.ts';
import { REVOCATION_REASONS } from '../object/revocation-reason.ts';

export const COMPROMISED = 'this key was reported as compromised; generate a new key';

/** Which record says that a key is compromised. `spkiHash`: as `KeyFacts` has it. */
export function compromiseOf(spkiHash: string): RecordKey {
  return { kind: 'compromised-key', id: spkiHash };
}

/** Why a key cannot be used any more, for the client that brings it; undefined when it can. */
export function compromiseRefusal(tx: Transaction, spkiHash: string): string | undefined {
  const { kind, id } = compromiseOf(spkiHash);
  return tx.get(kind, id) === undefined ? undefined : COMPROMISED;
}

/** Writes down that the key of a certificate is compromised. */
export function reportCompromise(tx: Transaction, certificate: Draft): void {
  const { kind, id } = compromiseOf(certificateSpec(certificate).spkiHash);
  const report = first(tx.timestamp(), { atMs: tx.now.wallMs, serial: certificate.id });
  tx.put('certificate', certificate.id, { compromise: report });
  if (tx.get(kind, id) === undefined) tx.put(kind, id, { made: report });
}

/** The same for certificates that an older version has revoked for this reason. */
export function noteCompromises(tx: Transaction, serials: readonly string[]): void {
  tx.need(serials.map((id) => ({ kind: 'certificate', id })));
  const found = serials.map((id) => tx.get('certificate', id)).filter((one) => one !== undefined);
  const unnoted = found.filter((certificate) => !isCompromised(certificate));
  tx.need(unnoted.map((certificate) => compromiseOf(certificateSpec(certificate).spkiHash)));
  for (const certificate of unnoted) reportCompromise(tx, certificate);
}

/** Whether a certificate was revoked for this reason, at once or later. */
export function isCompromised(certificate: Pick<Draft, 'fields'>): boolean {
  return certificate.fields['compromise'] !== undefined;
}

/** Why a certificate is revoked (RFC 5280 §5.3.1): a compromise found out later outweighs the rest. */
export function revocationReason(certificate: Draft): Json | undefined {
  if (isCompromised(certificate)) return REVOCATION_REASONS.keyCompromise;
  return registerMember(certificate, 'revocation', 'reason');
}
