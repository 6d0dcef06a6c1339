// Turns a file of CA certificates into trust anchors (RFC 5280 §6.1.1).
// Invariant: an intermediate CA is an anchor by itself. A file that also has its issuers is that
// CA's chain, so the issuers are not anchors, and sibling CAs under the same root are not trusted.

import type { X509Certificate } from 'node:crypto';
import { concatBytes } from '../../core/lib/bytes.ts';
import { readX509Certificates } from './credentials.ts';
import { explicit, objectIdentifier, sequence } from './der.ts';
import { toPem } from './pem.ts';
import type { Certificate } from './x509/certificate.ts';
import { isSignedWithKeyOf } from './x509/signed-by.ts';

const ANY_PURPOSE = objectIdentifier('2.5.29.37.0');
/** OpenSSL's trust settings (X509_CERT_AUX). */
const TRUSTED = sequence(sequence(ANY_PURPOSE));
const REJECTED = sequence(explicit(0, ANY_PURPOSE));

/** The `ca` option of a TLS client or server that trusts the CAs in a file. Throws FileError. */
export function readTlsTrust(file: string): string {
  return tlsTrust(readTrustAnchors(file));
}

/** The certificates in a file, except the issuers of an intermediate in it. Throws FileError. */
export function readTrustAnchors(file: string): readonly X509Certificate[] {
  const all = readX509Certificates(file);
  const roots = all.filter(isSelfIssued);
  // A cross-signed copy of a root is not an intermediate.
  const intermediates = all.filter((each) => {
    return each.ca && !roots.some((root) => root.subject === each.subject);
  });
  const lowest = all.filter((issuer) => {
    return !intermediates.some(
      (each) => each.checkIssued(issuer) && isSignedWithKeyOf(each, issuer),
    );
  });
  // CAs that cross-sign each other have no lowest. Given no CAs, TLS would trust the public roots.
  return lowest.length > 0 ? lowest : all;
}

/**
 * The `ca` option of a TLS client or server that trusts exactly these certificates. OpenSSL ends a
 * chain at an intermediate only if that carries trust settings. (`allowPartialTrustChain` is no
 * alternative, because Node.js ignores it on servers.)
 */
export function tlsTrust(anchors: readonly X509Certificate[], nowMs: number = Date.now()): string {
  const pemOf = (anchor: X509Certificate): string => {
    // OpenSSL does not check whether an intermediate with trust settings has expired.
    return anchor.ca && !isSelfIssued(anchor) && nowMs <= Date.parse(anchor.validTo)
      ? toPem('TRUSTED CERTIFICATE', concatBytes(anchor.raw, TRUSTED))
      : toPem('CERTIFICATE', anchor.raw);
  };
  return anchors.map(pemOf).join('');
}

/** Entries for the `ca` option that make OpenSSL reject any path through these CAs. They go first. */
export function tlsDistrust(cas: readonly Certificate[]): string {
  return cas.map(({ der }) => toPem('TRUSTED CERTIFICATE', concatBytes(der, REJECTED))).join('');
}

function isSelfIssued({ subject, issuer }: X509Certificate): boolean {
  return subject === issuer;
}
