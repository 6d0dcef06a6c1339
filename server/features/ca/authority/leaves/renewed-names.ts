// Reads the names of a certificate that an operator renews.
// Invariant: every SAN is kept, or the renewal is refused. So is the CN of a client certificate.

import { hasPatternFor, matchesPattern } from '../../../../../core/features/ca/name-patterns.ts';
import { hostInCommonName, wordInCommonName } from '../../../../../core/lib/names/person.ts';
import { TAG } from '../../../../../io/pki/der.ts';
import { readDer } from '../../../../../io/pki/der-reader.ts';
import { parseCertificate } from '../../../../../io/pki/x509/certificate.ts';
import { oidName, purposeLabel, subjectLabel } from '../../../../../io/pki/x509/csr-labels.ts';
import { subjectFields } from '../../../../../io/pki/x509/csr-parts.ts';
import { findExtension, readAltNames } from '../../../../../io/pki/x509/extension-reader.ts';
import { readName, type WrittenName } from '../../../../../io/pki/x509/manual-csr.ts';
import { commonNamesOf } from '../../../../../io/pki/x509/name.ts';
import { OID } from '../../../../../io/pki/x509/oids.ts';
import { readPurposes } from '../chain/limits.ts';
import { isSpellingOf } from './leaf-policy.ts';
import { toWritten } from './manual-names.ts';

export interface RenewedNames {
  readonly names: readonly WrittenName[];
  /** Labels for its subject fields and EKUs, which the new certificate has only if its profile does. */
  readonly contents: readonly string[];
  /** Its EKUs, by name. */
  readonly purposes: readonly string[];
}

/** `patterns`: the `allowed_identifiers` of the new certificate's profile. Throws Refusal or DerError. */
export function renewedNames(
  der: Uint8Array,
  isImported: boolean,
  patterns: readonly string[],
): RenewedNames {
  const { subject, extensions } = parseCertificate(der);
  const sans = findExtension(extensions, 'subjectAltName');
  const altNames = (sans ? readAltNames(sans.value, 'the certificate') : []).map((name) => {
    return { text: name.value, name };
  });
  const eku = findExtension(extensions, 'extKeyUsage');
  const purposes = eku ? [...readPurposes(eku.value)] : [];
  const purposeNames = purposes.map(oidName);
  const contents = [
    ...subjectFields(readDer(subject, TAG.sequence, 'the subject')).map(subjectLabel),
    ...purposeNames.map(purposeLabel),
  ];
  // Active Directory has a common name for each container. The holder's comes last.
  const text = commonNamesOf(subject, 'the subject').at(-1);
  const old = { contents, purposes: purposeNames };
  if (text === undefined) return { names: altNames, ...old };
  const ofServer = isImported ? serverNames(text, altNames, purposes, patterns) : undefined;
  return { names: ofServer ?? [toWritten({ type: 'cn', text }), ...altNames], ...old };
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
