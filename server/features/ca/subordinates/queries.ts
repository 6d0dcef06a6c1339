// The subordinate CAs under a CA's roots, as operators see them. Invariant: public data only.

import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { NO_DOMAIN } from '../../../../io/pki/x509/placeholders.ts';
import { summarize } from '../../../../io/pki/x509/summary.ts';
import type { Infer } from '../../../api/schema.ts';
import type { OpenedCa } from '../../../ca/ca.ts';
import { constrainsUris, constraintsIn } from '../../../ca/chain/limits.ts';
import { withoutPlaceholders } from '../../../ca/chain/name-constraints.ts';
import { pathLengthLimit } from '../../../ca/chain/warnings.ts';
import type { SUBORDINATE } from '../api/schemas.ts';

export type SubordinateDetails = Infer<typeof SUBORDINATE>;

/** Oldest first. */
export function describeSubordinates(
  { history }: OpenedCa,
  nowMs: number,
): readonly SubordinateDetails[] {
  return (history?.subordinates ?? []).flatMap(({ record, certificate, state }) => {
    const summary = summarize(certificate.der);
    if (summary === null) return [];
    return [{ ...summary, ...limitsOf(certificate), state: state(nowMs), pem: record.pem }];
  });
}

/** A certificate's constraints, in the form in which `akamu ca sign` takes them. */
export function limitsOf(
  certificate: Certificate,
): Pick<SubordinateDetails, 'pathLength' | 'nameConstraints' | 'allowsAnyUri'> {
  const limit = pathLengthLimit(certificate);
  const [own] = constraintsIn(certificate).map(({ names }) => withoutPlaceholders(names));
  const { dns = [], ip: networks = [] } = own?.permitted ?? {};
  const domains = dns
    .filter((base) => base !== NO_DOMAIN || networks.length === 0)
    .map((base) => base.replace(/^\./, '*.'));
  return {
    pathLength: Number.isFinite(limit) ? limit : null,
    nameConstraints: [...domains, ...networks],
    allowsAnyUri: !constrainsUris(certificate),
  };
}

export function permittedText({
  nameConstraints,
  allowsAnyUri,
}: Pick<SubordinateDetails, 'nameConstraints' | 'allowsAnyUri'>) {
  if (nameConstraints.length === 0) return 'any';
  return [...nameConstraints, ...(allowsAnyUri ? ['any URI'] : [])].join(', ');
}
