// The certificate policies that a chain demands of its leaves (RFC 5280 §6.1.3 to §6.1.5). Java and
// Windows reject a leaf without an acceptable policy once a CA has set requireExplicitPolicy.
// Invariant: a leaf claims a policy only if the chain requires one.

import type { DottedOid } from '../../../core/lib/x509.ts';
import { contextTag, TAG } from '../../../io/pki/der.ts';
import {
  type DerValue,
  readChildren,
  readDer,
  readObjectIdentifier,
  readSmallInteger,
} from '../../../io/pki/der-reader.ts';
import { type Certificate, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { type Extension, findExtension } from '../../../io/pki/x509/extension-reader.ts';
import { OID, type OidName } from '../../../io/pki/x509/oids.ts';
import { refuse } from '../../../io/pki/x509/refusal.ts';

const ANY = OID.anyPolicy;
const REQUIRE_EXPLICIT = contextTag(0, 'primitive');
const INHIBIT_MAPPING = contextTag(1, 'primitive');

/**
 * The policies for a leaf under `chain`, which starts with the issuing certificate. Undefined if
 * none is required, and empty if none would be accepted. Throws X509Refusal or DerError.
 */
export function requiredPolicies(chain: readonly Certificate[]): readonly DottedOid[] | undefined {
  // A certificate at index `at` has `at` CAs and the leaf below it.
  if (!chain.some((each, at) => constraintOf(each, REQUIRE_EXPLICIT) <= at + 1)) return undefined;
  /** Whether a certificate above index `at` has inhibited something by then. */
  const isInhibited = (at: number, skipsOf: (certificate: Certificate) => number): boolean =>
    chain.some((upper, upperAt) => upperAt > at && skipsOf(upper) < upperAt - at);
  let valid: readonly string[] = [ANY];
  for (const [at, certificate] of [...chain.entries()].reverse()) {
    const own = policiesOf(certificate);
    // A root is not part of the path, so its policies matter only if it issues the leaves itself.
    if (isSelfIssued(certificate) && (at > 0 || own.length === 0)) continue;
    const inherited = own.includes(ANY) && !isInhibited(at, anyPolicySkips) ? valid : [];
    const named = own.filter((oid) => oid !== ANY && (valid.includes(ANY) || valid.includes(oid)));
    const mayMap = !isInhibited(at, (upper) => constraintOf(upper, INHIBIT_MAPPING));
    const mappings = mappingsOf(certificate);
    valid = [...named, ...inherited].flatMap((oid) => {
      const targets = mappings.filter(([from]) => from === oid).map(([, to]) => to);
      return targets.length === 0 ? [oid] : mayMap ? targets : [];
    });
  }
  const named = [...new Set(valid)].filter((oid) => oid !== ANY) as DottedOid[];
  if (named.length > 0) return named;
  return valid.includes(ANY) && !isInhibited(-1, anyPolicySkips) ? [ANY] : [];
}

function policiesOf(certificate: Certificate): readonly string[] {
  const name = 'certificatePolicies';
  return sequenceIn(certificate.extensions, name).map((each) => oidOf(readChildren(each, name)[0]));
}

function mappingsOf(certificate: Certificate): readonly (readonly [from: string, to: string])[] {
  const name = 'policyMappings';
  const entries = sequenceIn(certificate.extensions, name).map((each) => readChildren(each, name));
  return entries.map(([from, to]) => [oidOf(from), oidOf(to)]);
}

function oidOf(value: DerValue | undefined): string {
  return value === undefined
    ? refuse('a policy has no identifier')
    : readObjectIdentifier(value, 'a policy');
}

/** How many certificates may follow before a policy constraint applies. */
function constraintOf({ extensions }: Certificate, tag: number): number {
  const what = 'policyConstraints';
  const skips = sequenceIn(extensions, what).find((field) => field.tag === tag);
  return skips === undefined ? Number.POSITIVE_INFINITY : readSmallInteger(skips, what);
}

function anyPolicySkips({ extensions }: Certificate): number {
  const what = 'inhibitAnyPolicy';
  const found = findExtension(extensions, what);
  if (found === undefined) return Number.POSITIVE_INFINITY;
  return readSmallInteger(readDer(found.value, TAG.integer, what), what);
}

/** The members of an extension that is a SEQUENCE; none if it is absent. */
function sequenceIn(extensions: readonly Extension[], name: OidName): readonly DerValue[] {
  const found = findExtension(extensions, name);
  return found ? readChildren(readDer(found.value, TAG.sequence, name), name) : [];
}
