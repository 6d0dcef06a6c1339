// Pairs the records of subordinate CAs with their certificates.
// Invariant: a record counts only if a parent of this CA has signed its certificate.
// Never here: deciding their state (core/features/ca/subordinates.ts).

import type { CaRevocation } from '../../../core/features/ca/records.ts';
import {
  type Subordinate,
  type SubordinateState,
  Subordinates,
} from '../../../core/features/ca/subordinates.ts';
import { type Certificate, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { findExtension, readBasicConstraints } from '../../../io/pki/x509/extension-reader.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import { constraintsIn } from '../chain/limits.ts';
import { readableCertificates } from './chain-record.ts';
import { keyHash } from './derive.ts';

export interface SubordinateCa {
  readonly record: Subordinate;
  readonly certificate: Certificate;
  readonly state: (nowMs: number) => SubordinateState;
  /** Whether clients must reject all that its key has signed. */
  readonly isKeyRevoked: boolean;
}

/** Whether `parent` has signed it as a CA, with constraints that can be read. */
export function isSubordinateOf(certificate: Certificate, parent: Certificate): boolean {
  const reading = attempt('it', () => {
    constraintsIn(certificate);
    const found = findExtension(certificate.extensions, 'basicConstraints');
    const isCa = found !== undefined && readBasicConstraints(found.value).ca;
    return isCa && !isSelfIssued(certificate) && isSignedBy(certificate, parent);
  });
  return reading.ok && reading.value;
}

/** Those that one of `parents` has signed, oldest first. No other record can replace them. */
export function subordinatesUnder(
  parents: readonly Certificate[],
  records: readonly Subordinate[],
  revocations: readonly CaRevocation[],
): readonly SubordinateCa[] {
  const certificates = new Map<Subordinate, Certificate>();
  for (const record of records) {
    const parent = parents.find((each) => keyHash(each) === record.parent);
    if (parent === undefined) continue;
    const [certificate] = readableCertificates(record);
    if (certificate && isSubordinateOf(certificate, parent)) certificates.set(record, certificate);
  }
  const subordinates = new Subordinates([...certificates.keys()], revocations);
  return subordinates.all.map((record) => ({
    record,
    certificate: certificates.get(record)!,
    state: (nowMs) => subordinates.state(record, nowMs),
    isKeyRevoked: subordinates.isKeyRevoked(record.key),
  }));
}
