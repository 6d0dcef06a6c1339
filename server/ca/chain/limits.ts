// The constraints that a CA's chain puts on leaves: names (RFC 5280 §4.2.1.10) and extended key
// usages (§4.2.1.12, which all clients apply down the chain). Verifiers reject any violation.
// Invariant: a constraint that cannot be represented here is made stricter, never looser.
// Never here: checking a name (core/lib/names/name-constraints.ts).

import { networkText } from '../../../core/lib/names/ip-network.ts';
import type { NameConstraints, Subtrees } from '../../../core/lib/names/name-constraints.ts';
import {
  IDENTIFIER_TYPES,
  NAME_TYPES,
  type NameEncoding,
} from '../../../core/lib/names/name-types.ts';
import type { DottedOid } from '../../../core/lib/x509.ts';
import { contextTag, TAG } from '../../../io/pki/der.ts';
import {
  type DerValue,
  readChildren,
  readDer,
  readObjectIdentifier,
} from '../../../io/pki/der-reader.ts';
import { OTHER_NAME } from '../../../io/pki/device-name.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { readSubtrees } from '../../../io/pki/x509/compare-constraints.ts';
import { findExtension } from '../../../io/pki/x509/extension-reader.ts';
import { dottedOid, OID, type OidName } from '../../../io/pki/x509/oids.ts';
import { withoutPlaceholders } from './name-constraints.ts';
import { requiredPolicies } from './policies.ts';

export interface ChainLimits {
  /** One for each certificate that has name constraints. */
  readonly names: readonly NameConstraints[];
  /** Whether a leaf may have a subject; false if the chain constrains subjects. */
  readonly hasFreeSubject: boolean;
  readonly allowsPurpose: (purpose: OidName | DottedOid) => boolean;
  /** The certificate policies that leaves must carry, if any. */
  readonly policies: readonly DottedOid[] | undefined;
}

interface Constraints {
  readonly names: NameConstraints;
  readonly hasSubjects: boolean;
}

/** The intersection of these certificates' constraints. Throws X509Refusal or DerError. */
export function chainLimits(chain: readonly Certificate[]): ChainLimits {
  const constraints = chain.flatMap(constraintsIn);
  const purposes = chain.flatMap(({ extensions }) => {
    const found = findExtension(extensions, 'extKeyUsage');
    return found === undefined ? [] : [readPurposes(found.value)];
  });
  return {
    names: constraints.map(({ names }) => withoutPlaceholders(names)),
    hasFreeSubject: constraints.every(({ hasSubjects }) => !hasSubjects),
    allowsPurpose: (purpose) =>
      purposes.every((some) => some.has(dottedOid(purpose)) || some.has(OID.anyExtendedKeyUsage)),
    policies: requiredPolicies(chain),
  };
}

/** The dotted identifiers of an extKeyUsage extension. */
export function readPurposes(value: Uint8Array): ReadonlySet<string> {
  const purposes = readChildren(readDer(value, TAG.sequence, 'extKeyUsage'), 'extKeyUsage');
  return new Set(purposes.map((purpose) => readObjectIdentifier(purpose, 'a purpose')));
}

/** The name constraints of a certificate, if it has any. */
export function constraintsIn({
  extensions,
}: Pick<Certificate, 'extensions'>): readonly Constraints[] {
  const found = findExtension(extensions, 'nameConstraints');
  return found === undefined ? [] : [readNameConstraints(found.value)];
}

export function constrainsUris(certificate: Certificate): boolean {
  return constraintsIn(certificate).some(({ names }) => names.permitted.uri ?? names.excluded.uri);
}

function readNameConstraints(value: Uint8Array): Constraints {
  const { permitted, excluded } = readSubtrees(value);
  const tags = [...permitted, ...excluded].map(({ tag }) => tag);
  const ruledOut = IDENTIFIER_TYPES.filter((type) => {
    const { form } = NAME_TYPES[type].encoding;
    return tags.some((tag) => tag === UNREAD[form]);
  });
  return {
    names: {
      permitted: {
        ...subtreesOf(permitted, (network) => network ?? []),
        ...Object.fromEntries(ruledOut.map((type) => [type, []])),
      },
      excluded: subtreesOf(excluded, (network) => network ?? ['0.0.0.0/0', '::/0']),
    },
    hasSubjects: tags.includes(DIRECTORY_NAME),
  };
}

const DIRECTORY_NAME = contextTag(4, 'constructed');
/** The tags of the constraints that are not read, and so rule out every name of that form. */
const UNREAD: { readonly [form in NameEncoding['form']]: number | undefined } = {
  ascii: undefined,
  address: undefined,
  utf8: OTHER_NAME,
  // No standard constrains device identifiers.
  device: undefined,
  subject: DIRECTORY_NAME,
};

function subtreesOf(
  bases: readonly DerValue[],
  networksOf: (network: readonly string[] | undefined) => readonly string[],
): Subtrees {
  const entries = IDENTIFIER_TYPES.flatMap((type) => {
    const { encoding } = NAME_TYPES[type];
    if (!('tag' in encoding)) return [];
    const own = bases.filter(({ tag }) => tag === encoding.tag);
    const texts = own.flatMap(({ content }) => {
      return encoding.form === 'address' ? networksOf(networkOf(content)) : textOf(content);
    });
    return own.length > 0 ? [[type, texts] as const] : [];
  });
  return Object.fromEntries(entries);
}

/** The local part of a mailbox can be case-sensitive. */
function textOf(content: Uint8Array): string {
  const text = Buffer.from(content).toString('latin1');
  return text.includes('@') ? text : text.toLowerCase();
}

/** An address and its mask; undefined if the mask is not contiguous. */
function networkOf(content: Uint8Array): readonly string[] | undefined {
  const middle = content.length / 2;
  if (middle !== 4 && middle !== 16) return undefined;
  const mask = [...content.subarray(middle)].map((byte) => byte.toString(2).padStart(8, '0'));
  const [, ones] = /^(1*)0*$/.exec(mask.join('')) ?? [];
  if (ones === undefined) return undefined;
  return [networkText({ prefix: content.subarray(0, middle), bits: ones.length })];
}
