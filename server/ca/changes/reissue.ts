// Plans CA certificates that follow existing ones, whichever tool created those.
// Invariant: an extension is copied byte for byte unless it would be wrong in the new certificate.
// Never here: the contents of a first root or intermediate (profile.ts).

import { equalBytes } from '../../../core/lib/bytes.ts';
import { contextTag, TAG } from '../../../io/pki/der.ts';
import { readChildren, readDer } from '../../../io/pki/der-reader.ts';
import {
  type Certificate,
  type CertificatePlan,
  formatSerial,
  isSelfIssued,
} from '../../../io/pki/x509/certificate.ts';
import {
  type Extension,
  findExtension,
  readBasicConstraints,
} from '../../../io/pki/x509/extension-reader.ts';
import {
  authorityKeyIdentifier,
  basicConstraintsCa,
  subjectKeyIdentifier,
} from '../../../io/pki/x509/extensions.ts';
import { type Issuer, keyIdOf } from '../../../io/pki/x509/issuer.ts';
import { OID, type OidName } from '../../../io/pki/x509/oids.ts';
import { type CaPlanParts, planRoot } from '../profile.ts';

/** The extensions with the URLs of the parent's CRL and certificate. */
const URL_EXTENSIONS: readonly OidName[] = ['crlDistributionPoints', 'authorityInfoAccess'];

/** `old` with a new serial number, expiry and URLs. `parent` is `old` itself for a root. */
export function planRenewal(
  old: Certificate,
  parent: Issuer,
  { serial, notAfterMs }: Pick<CaPlanParts, 'serial' | 'notAfterMs'>,
  urls: readonly Uint8Array[] = urlExtensionsOf(old),
): CertificatePlan {
  const { issuer, subject, spki, notBeforeMs } = old;
  const oldUrls = urlExtensionsOf(old);
  const copied = old.extensions.map((each) => {
    // easy-rsa does not mark it as critical, which RFC 5280 §4.2.1.9 requires.
    if (each.oid === OID.basicConstraints && !each.critical) {
      return basicConstraintsCa(readBasicConstraints(each.value).pathLength);
    }
    // Clients would accept only the one parent certificate with that serial, which is replaced.
    const pinned = each.oid === OID.authorityKeyIdentifier ? pinnedSerial(each) : undefined;
    const isStale = pinned && (isSelfIssued(old) || pinned !== parent.certificate.serial);
    return isStale ? authorityKeyIdentifier(parent.keyId) : each.bytes;
  });
  const extensions = equalBytes(Buffer.concat(urls), Buffer.concat(oldUrls))
    ? copied
    : [...copied.filter((bytes) => !oldUrls.includes(bytes)), ...urls];
  // notBefore stays, because it must cover pending orders.
  return { serial, issuer, subject, spki, notBeforeMs, notAfterMs, extensions };
}

/** An intermediate for a new key, with the constraints and policies of `old`. */
export function planSuccessor(
  old: Certificate,
  parent: Issuer,
  { publicKey, permittedNames: _, ...parts }: CaPlanParts,
  pointers: readonly Uint8Array[],
): CertificatePlan {
  return {
    ...parts,
    issuer: parent.certificate.subject,
    spki: publicKey.spki,
    extensions: [
      ...successorExtensions(old, keyIdOf(publicKey.bits)),
      authorityKeyIdentifier(parent.keyId),
      ...pointers,
    ],
  };
}

/** The extensions of an intermediate after `old` that do not depend on its parent. */
export function successorExtensions(old: Certificate, keyId: Uint8Array): readonly Uint8Array[] {
  const replaced: readonly OidName[] = [
    ...URL_EXTENSIONS,
    ...(['basicConstraints', 'subjectKeyIdentifier', 'authorityKeyIdentifier'] as const),
  ];
  const kept = old.extensions.filter(({ oid }) => replaced.every((name) => OID[name] !== oid));
  return [basicConstraintsCa(0), subjectKeyIdentifier(keyId), ...kept.map(({ bytes }) => bytes)];
}

/** Those of `URL_EXTENSIONS` that the certificate has. */
export function urlExtensionsOf({ extensions }: Certificate): readonly Uint8Array[] {
  return URL_EXTENSIONS.flatMap((name) => findExtension(extensions, name)?.bytes ?? []);
}

/** Whether Akamu created this root, as opposed to importing it. */
export function isOwnRoot({ key, certificate }: Issuer): boolean {
  const { extensions } = planRoot({
    ...certificate,
    serial: new Uint8Array(),
    publicKey: key.publicKey,
  });
  const found = certificate.extensions.filter(({ oid }) => oid !== OID.nameConstraints);
  return (
    isSelfIssued(certificate) &&
    equalBytes(Buffer.concat(extensions), Buffer.concat(found.map(({ bytes }) => bytes)))
  );
}

/** The authorityCertSerialNumber of an authorityKeyIdentifier (RFC 5280 §4.2.1.1), if it has one. */
export function pinnedSerial({ value }: Extension): string | undefined {
  const what = 'authorityKeyIdentifier';
  const fields = readChildren(readDer(value, TAG.sequence, what), what);
  const serial = fields.find(({ tag }) => tag === contextTag(2, 'primitive'));
  return serial && formatSerial(serial);
}
