// Reads the names of a certificate that an operator renews.
// Invariant: every SAN is kept, or the renewal is refused. So is the CN of a client certificate.

import { hasPatternFor, matchesPattern } from '../../../core/features/ca/name-patterns.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { hostInCommonName, wordInCommonName } from '../../../core/lib/names/person.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { findExtension, readAltNames } from '../../../io/pki/x509/extension-reader.ts';
import { readName, type WrittenName } from '../../../io/pki/x509/manual-csr.ts';
import { commonNamesOf } from '../../../io/pki/x509/name.ts';
import { OID } from '../../../io/pki/x509/oids.ts';
import { readPurposes } from '../chain/limits.ts';
import { isSpellingOf } from './leaf-policy.ts';
import { toWritten } from './manual-names.ts';

/** What the record of a certificate says about it. */
interface Origin {
  readonly isImported: boolean;
  readonly identifiers: readonly Identifier[];
}

/**
 * `patterns`: the `allowed_identifiers` of the new certificate's profile. Throws X509Refusal or
 * DerError.
 */
export function renewedNames(
  { subject, extensions }: Certificate,
  { isImported, identifiers }: Origin,
  patterns: readonly string[],
): readonly WrittenName[] {
  const sans = findExtension(extensions, 'subjectAltName');
  const altNames = (sans ? readAltNames(sans.value, 'the certificate') : []).map((name) => {
    return { text: name.value, name };
  });
  const eku = findExtension(extensions, 'extKeyUsage');
  const purposes = eku ? [...readPurposes(eku.value)] : [];
  // Active Directory has a common name for each container. The holder's comes last.
  const text = commonNamesOf(subject, 'the subject').at(-1);
  if (text === undefined) return altNames;
  // A kept subject can have a CN that was never one of the certificate's names. A profile that
  // limits common names must still see it.
  const isName = identifiers.some((name) => name.type === 'cn' || isSpellingOf(text, name));
  if (!isImported && !isName && altNames.length > 0 && !hasPatternFor(patterns, 'cn')) {
    return altNames;
  }
  const ofServer = isImported ? serverNames(text, altNames, purposes, patterns) : undefined;
  return ofServer ?? [toWritten({ type: 'cn', text }), ...altNames];
}

/**
 * Other CAs give a server a description as its CN, or a hostname there and no SAN. Such a CN is treated
 * like one in a CSR. Returns undefined if the CN should stay as it is.
 */
function serverNames(
  text: string,
  altNames: readonly WrittenName[],
  purposes: readonly string[],
  patterns: readonly string[],
): readonly WrittenName[] | undefined {
  const isServer = purposes.includes(OID.serverAuth);
  // Without an EKU, a certificate may be a server's or a person's.
  if (!isServer && purposes.length > 0) return undefined;
  const allowsCommonNames = hasPatternFor(patterns, 'cn');
  if (altNames.length > 0) {
    const hasHost = altNames.some(({ name }) => name.type === 'dns' || name.type === 'ip');
    const isAltName = altNames.some(({ name }) => isSpellingOf(text, name));
    const mayMatter = isAltName || allowsCommonNames || purposes.includes(OID.clientAuth);
    return hasHost && !mayMatter ? altNames : undefined;
  }
  const host = hostInCommonName(text) ?? (isServer && wordInCommonName(text));
  const reading = host ? readName(text) : undefined;
  if (!reading?.ok) return undefined;
  const isWanted = !allowsCommonNames || matchesPattern(patterns, reading.value);
  return isWanted ? [{ text, name: reading.value }] : undefined;
}
