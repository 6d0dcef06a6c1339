// Compares a certificate with its renewal, field by field. It suits leaves and CAs.
// Invariant: an extension is compared even if it is unknown or malformed. Only what every renewal may
// change is not: the serial number, validity, and a key that is no weaker.

import { equalBytes } from '../../../core/lib/bytes.ts';
import { quote } from '../../printable.ts';
import { sequence } from '../der.ts';
import { type Certificate, type CertificatePlan, isCaCertificate } from './certificate.ts';
import { allowedOnlyBy } from './compare-constraints.ts';
import { oidName, purposeLabel } from './csr-labels.ts';
import {
  type Extension,
  findExtension,
  readAuthorityKeyIdentifier,
  readBasicConstraints,
  readExtensions,
} from './extension-reader.ts';
import {
  accessMethods,
  extensionItems,
  missingFrom,
  subjectItems,
  subjectLayout,
} from './field-items.ts';
import { isSameName } from './name.ts';
import { OID } from './oids.ts';
import { unlessMalformed } from './refusal.ts';
import { keyTypeText, nameText } from './summary.ts';

export const DIFFERENCE_KINDS = ['dropped', 'widened', 'changed'] as const;

export interface Difference {
  readonly kind: (typeof DIFFERENCE_KINDS)[number];
  /** `subject`, `issuer`, `key`, or the name or OID of an extension. */
  readonly field: string;
  /** A sentence that is safe to display, such as `the renewal drops OU "Sales"`. */
  readonly message: string;
  /** Labels for the affected parts of the field, as in csr-labels.ts. May be empty. */
  readonly items: readonly string[];
}

export type Contents = Pick<Certificate, 'subject' | 'issuer' | 'spki' | 'extensions'>;

type Change = Omit<Difference, 'field'>;
/** The value of an extension, if the certificate has it. */
type Value = Uint8Array | undefined;
type Comparison = (old: Value, renewal: Value, oid: string) => readonly Change[];

const COMPARISONS: ReadonlyMap<string, Comparison> = new Map<string, Comparison>([
  [OID.subjectKeyIdentifier, () => []],
  [OID.authorityKeyIdentifier, () => []],
  [OID.subjectAltName, compareItems],
  [OID.certificatePolicies, compareItems],
  [OID.keyUsage, compareUsages],
  [OID.extKeyUsage, compareUsages],
  [OID.basicConstraints, compareBasicConstraints],
  [OID.nameConstraints, compareNameConstraints],
  [OID.crlDistributionPoints, compareLocations],
  [OID.authorityInfoAccess, compareLocations],
]);

/** The size of an RSA key that is about as strong (NIST SP 800-57 part 1, table 2). */
const RSA_EQUIVALENTS: ReadonlyMap<string, number> = new Map([
  ['ECDSA P-256', 3072],
  ['Ed25519', 3072],
  ['ML-DSA-44', 3072],
  ['ECDSA P-384', 7680],
  ['ML-DSA-65', 7680],
  ['ECDSA P-521', 15_360],
  ['ML-DSA-87', 15_360],
]);

/** What the renewal drops, widens or changes. Empty if it can do exactly what the old one can. */
export function compareCertificates(old: Contents, renewal: Contents): readonly Difference[] {
  const before = new Map(old.extensions.map((each) => [each.oid, each]));
  const after = new Map(renewal.extensions.map((each) => [each.oid, each]));
  return [
    ...inField('subject', () => compareSubjects(old, renewal)),
    ...[...new Set([...before.keys(), ...after.keys()])].flatMap((oid) => {
      return inField(oidName(oid), () => compareExtensions(before.get(oid), after.get(oid), oid));
    }),
    ...inField('key', () => compareKeys(keyTypeText(old.spki), keyTypeText(renewal.spki))),
    ...inField('issuer', () => compareIssuers(old, renewal)),
  ];
}

/** The contents of a certificate that is not signed yet. */
export function plannedContents(plan: Pick<CertificatePlan, keyof Contents>): Contents {
  return { ...plan, extensions: readExtensions(sequence(...plan.extensions), 'the certificate') };
}

function inField(field: string, compare: () => readonly Change[]): readonly Difference[] {
  const changes = unlessMalformed(compare) ?? change('changed', `changes an unreadable ${field}`);
  return changes.map((each) => ({ field, ...each }));
}

function compareSubjects(old: Contents, renewal: Contents): readonly Change[] {
  if (equalBytes(old.subject, renewal.subject)) return [];
  const before = subjectItems(old.subject);
  const after = subjectItems(renewal.subject);
  const changes = [
    ...listed('dropped', missingFrom(after, before), (list) => `drops ${list} from the subject`),
    ...listed('widened', missingFrom(before, after), (list) => `adds ${list} to the subject`),
  ];
  if (changes.length > 0) return changes;
  if (subjectLayout(old.subject) !== subjectLayout(renewal.subject)) {
    return change('changed', "changes the order or grouping of the subject's fields");
  }
  // Some verifiers find a certificate's issuer by comparing bytes.
  return isCaCertificate(old) ? change('changed', 'changes the encoding of the subject') : [];
}

function compareExtensions(
  old: Extension | undefined,
  renewal: Extension | undefined,
  oid: string,
): readonly Change[] {
  const isSame = old && renewal && equalBytes(old.value, renewal.value);
  const compare = COMPARISONS.get(oid) ?? compareOpaque;
  // The subject decides whether the SANs are critical (RFC 5280 §4.2.1.6).
  const isRelaxed = old?.critical && renewal?.critical === false && oid !== OID.subjectAltName;
  return [
    ...(isSame ? [] : compare(old?.value, renewal?.value, oid)),
    ...(isRelaxed ? change('widened', `no longer marks ${oidName(oid)} as critical`) : []),
  ];
}

function compareOpaque(old: Value, renewal: Value, oid: string): readonly Change[] {
  if (old && renewal) return change('changed', `changes extension ${oidName(oid)}`);
  return compareItems(old, renewal, oid);
}

function compareItems(old: Value, renewal: Value, oid: string): readonly Change[] {
  const before = extensionItems(oid, old);
  const after = extensionItems(oid, renewal);
  return [
    ...listed('dropped', missingFrom(after, before), (list) => `drops ${list}`),
    ...listed('widened', missingFrom(before, after), (list) => `adds ${list}`),
  ];
}

/** Without the extension, every usage is allowed (RFC 5280 §4.2.1.3, §4.2.1.12). */
function compareUsages(old: Value, renewal: Value, oid: string): readonly Change[] {
  const allowsAny = (value: Value) =>
    value === undefined || extensionItems(oid, value).has(purposeLabel('anyExtendedKeyUsage'));
  const any = oid === OID.keyUsage ? 'any key usage' : 'any extended key usage';
  if (allowsAny(renewal)) return allowsAny(old) ? [] : change('widened', `allows ${any}`);
  if (!allowsAny(old)) return compareItems(old, renewal, oid);
  const after = extensionItems(oid, renewal);
  const items = missingFrom(after, extensionItems(oid, old));
  return change('dropped', `allows only ${[...after.values()].join(', ')} instead of any`, items);
}

function compareBasicConstraints(old: Value, renewal: Value): readonly Change[] {
  const before = old && readBasicConstraints(old);
  const after = renewal && readBasicConstraints(renewal);
  if (!before?.ca) return after?.ca ? change('widened', 'adds CA:TRUE') : [];
  if (!after?.ca) return change('dropped', 'drops CA:TRUE');
  const from = before.pathLength;
  const to = after.pathLength;
  if (from === to) return [];
  const kind = (to ?? Infinity) > (from ?? Infinity) ? 'widened' : 'dropped';
  return change(kind, `changes the path length from ${from ?? 'any'} to ${to ?? 'any'}`);
}

function compareNameConstraints(old: Value, renewal: Value): readonly Change[] {
  return [
    ...listed('dropped', allowedOnlyBy(old, renewal), (list) => `no longer permits ${list}`),
    ...listed('widened', allowedOnlyBy(renewal, old), (list) => `also permits ${list}`),
  ];
}

/** A further place to check for revocation allows nothing new. */
function compareLocations(old: Value, renewal: Value, oid: string): readonly Change[] {
  const before = extensionItems(oid, old);
  const after = extensionItems(oid, renewal);
  const added = missingFrom(before, after).join(', ');
  const keepsServices =
    oid === OID.crlDistributionPoints ||
    accessMethods(old).every((method) => accessMethods(renewal).includes(method));
  const kind = added !== '' && keepsServices ? 'changed' : 'dropped';
  return listed(kind, missingFrom(after, before), (list) => {
    return added === '' ? `drops ${list}` : `replaces ${list} with ${added}`;
  });
}

function compareKeys(old: string, renewal: string): readonly Change[] {
  const isPostQuantum = (type: string) => type.startsWith('ML-DSA');
  const strength = (type: string) =>
    RSA_EQUIVALENTS.get(type) ?? Number(/^RSA (\d+)$/.exec(type)?.[1] ?? 0);
  const isWeaker =
    isPostQuantum(old) === isPostQuantum(renewal)
      ? strength(renewal) < strength(old)
      : isPostQuantum(old);
  return isWeaker ? change('changed', `has a weaker key: ${renewal} instead of ${old}`) : [];
}

function compareIssuers(old: Contents, renewal: Contents): readonly Change[] {
  if (!isSameName(old.issuer, renewal.issuer)) {
    const names = `${quote(nameText(renewal.issuer))} instead of ${quote(nameText(old.issuer))}`;
    return change('changed', `has another issuer: ${names}`);
  }
  const before = issuerKeyId(old);
  const after = issuerKeyId(renewal);
  const isNamesake = before && after && !equalBytes(before, after);
  return isNamesake ? change('changed', 'has another issuer with the same name') : [];
}

function issuerKeyId({ extensions }: Contents): Uint8Array | undefined {
  const found = findExtension(extensions, 'authorityKeyIdentifier');
  return found && unlessMalformed(() => readAuthorityKeyIdentifier(found.value));
}

function listed(
  kind: Change['kind'],
  items: readonly string[],
  predicate: (list: string) => string,
): readonly Change[] {
  return items.length === 0 ? [] : change(kind, predicate(items.join(', ')), items);
}

function change(
  kind: Change['kind'],
  predicate: string,
  items: readonly string[] = [],
): readonly Change[] {
  return [{ kind, message: `the renewal ${predicate}`, items }];
}
