// Orders the certificates in a CA's files, which may hold several for one key: a Vault export, for
// example, lists an expired root before its reissue. Chains are built from the first match.
// Invariant: valid certificates from different issuers keep their order, which selects the default
// chain.

import { equalBytes } from '../../../core/lib/bytes.ts';
import { type Certificate, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { findExtension } from '../../../io/pki/x509/extension-reader.ts';
import { isSameName } from '../../../io/pki/x509/name.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import { brokenHash } from '../../../io/pki/x509/signature-algorithm.ts';
import { pinnedSerial } from '../changes/reissue.ts';

/**
 * Puts valid certificates first. Among reissues of one certificate, the next preference is one that
 * another names by its serial number, and then the one that expires last.
 */
export function validFirst(certificates: readonly Certificate[], nowMs: number): Certificate[] {
  const valid = certificates.filter((each) => isValid(each, nowMs));
  const pinned = valid.filter((each) => !isSelfIssued(each)).map(parentSerial);
  const position = (one: Certificate) => certificates.findIndex((each) => isReissue(each, one));
  return certificates.toSorted(
    (a, b) =>
      Number(valid.includes(b)) - Number(valid.includes(a)) ||
      position(a) - position(b) ||
      Number(pinned.includes(b.serial)) - Number(pinned.includes(a.serial)) ||
      b.notAfterMs - a.notAfterMs,
  );
}

function isValid(certificate: Certificate, nowMs: number): boolean {
  const { notBeforeMs, notAfterMs, signatureAlgorithm } = certificate;
  if (nowMs < notBeforeMs || notAfterMs <= nowMs) return false;
  return isSelfIssued(certificate) || brokenHash(signatureAlgorithm) === undefined;
}

function isReissue(a: Certificate, b: Certificate): boolean {
  return equalBytes(a.spki, b.spki) && isSameName(a.issuer, b.issuer);
}

function parentSerial({ extensions }: Certificate): string | undefined {
  const named = findExtension(extensions, 'authorityKeyIdentifier');
  return named && unlessMalformed(() => pinnedSerial(named));
}
