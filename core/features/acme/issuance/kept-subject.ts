// The gate's rules for a renewal that keeps the old certificate's subject.
// Invariant: a hostname or an email address in that subject passes the name policy and the CA's name
// constraints, as it would among the SANs.

import { type Identifier, identifierKey } from '../../../lib/names/identifier.ts';
import { chainConstraintError } from '../../../lib/names/name-constraints.ts';
import { NAME_TYPES } from '../../../lib/names/name-types.ts';
import type { IssueRequest } from '../../ca/issuance.ts';
import { certificateFields, children, typeOf } from '../records/certificate-fields.ts';
import { OID, textOf } from '../records/certificate-holder.ts';
import { type Applicant, identityError } from './identities.ts';

/** The attributes that verifiers treat as names. */
const NAME_ATTRIBUTES: ReadonlyMap<string, 'cn' | 'email'> = new Map([
  [OID.commonName, 'cn'],
  [OID.emailAddress, 'email'],
] as const);

/** The names that only the kept subject has, as it spells them. Undefined if nothing is kept. */
export function keptSubjectNames({
  subjectFrom,
  identifiers,
}: IssueRequest): readonly Identifier[] | undefined {
  const attributes = children(certificateFields(subjectFrom ?? '').subject).flatMap(children);
  if (attributes.length === 0) return undefined;
  const certified = new Set(identifiers.map(identifierKey));
  return attributes
    .flatMap((attribute) => {
      const type = NAME_ATTRIBUTES.get(typeOf(attribute));
      const [, value] = children(attribute);
      return type && value?.content.length ? { type, value: textOf(value) } : [];
    })
    .filter((name) => !certified.has(identifierKey(name)));
}

/** Why a subject with these names cannot be kept; undefined if it can. */
export function keptSubjectError(
  applicant: Applicant,
  names: readonly Identifier[],
): string | undefined {
  // Constraints on subjects rule out every common name.
  if (chainConstraintError(applicant.ca.nameConstraints, { type: 'cn', value: '' })) {
    return "the CA's chain has name constraints on subjects";
  }
  return names.map((name) => nameError(applicant, name)).find((error) => error !== undefined);
}

function nameError(applicant: Applicant, name: Identifier): string | undefined {
  const reading = NAME_TYPES[name.type].read(name.value);
  if (reading.ok) return identityError(applicant, reading.value);
  // People enter "none" or "N/A" where a tool demands an address. That names no mailbox.
  const isFiller = name.type === 'email' && /^[\w ./-]*$/.test(name.value);
  const isConstrained = applicant.ca.nameConstraints.some(
    ({ permitted, excluded }) => permitted.email ?? excluded.email?.length,
  );
  return isFiller && !isConstrained ? undefined : reading.reason;
}
