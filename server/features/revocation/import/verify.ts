// Turns the certificates and CRLs of an import into items for the core.
// Invariant: an item names an issuer only if that issuer's trusted key has signed it.

import { hash } from 'node:crypto';
import { string, time } from '../../../../core/crdt/shape.ts';
import { isSerial } from '../../../../core/features/acme/records/kinds.ts';
import type { ImportItem } from '../../../../core/features/revocation/import.ts';
import { isJsonObject, ownValue, parseJson } from '../../../../core/lib/json.ts';
import { isRevocationReason } from '../../../../core/lib/revocation-reason.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import type { DerValue } from '../../../../io/pki/der-reader.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import {
  type Certificate,
  isCaCertificate,
  parseCertificate,
} from '../../../../io/pki/x509/certificate.ts';
import {
  type AnyCrl,
  isCrlSignedBy,
  isIndirect,
  parseAnyCrl,
  readCrlEntry,
} from '../../../../io/pki/x509/crl-reader.ts';
import { leafNames } from '../../../../io/pki/x509/leaf-names.ts';
import { commonNamesOf } from '../../../../io/pki/x509/name.ts';
import { attempt, refuse, unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { quote } from '../../../../io/printable.ts';
import { isSignedBy } from '../../ca/authority/chain/chain.ts';
import type { Authorities } from '../../ca/issuers.ts';
import { MAX_CERTIFICATE_BYTES, MAX_NAMES, type SkipReason } from './contract.ts';

export interface Skipped {
  readonly outcome: SkipReason;
  readonly serial?: string;
  readonly detail?: string;
}

export type VerifiedCrl = AnyCrl & { readonly ca: string };

/** In a delta CRL, this reason ends a hold (RFC 5280 §5.3.1). */
const REMOVE_FROM_CRL = 8;

/** `text` is one PEM certificate, or a line of an archive. */
export function verifyCertificate(authorities: Authorities, text: string): ImportItem | Skipped {
  return orInvalid('the certificate', () => {
    const { pem, ...status } = text.startsWith('{') ? readArchiveLine(text) : { pem: text };
    const [block, ...others] = fromPem(pem);
    if (block === undefined || others.length > 0) refuse('expected one PEM certificate');
    const leaf = parseCertificate(block.der);
    const { serial, notBeforeMs, notAfterMs } = leaf;
    if (isCaCertificate(leaf)) return { serial, outcome: 'ca-certificate' };
    const issuer = findIssuer(authorities, leaf.issuer, (each) => isSignedBy(leaf, each));
    if ('outcome' in issuer) return { serial, ...issuer };
    requireStorable(serial, notBeforeMs, notAfterMs);
    const identifiers = leafNames(leaf);
    if (leaf.der.length > MAX_CERTIFICATE_BYTES || identifiers.length > MAX_NAMES) {
      refuse(`it has more than ${MAX_CERTIFICATE_BYTES} bytes or ${MAX_NAMES} names`);
    }
    const der = Buffer.from(leaf.der).toString('base64');
    const spkiHash = hash('sha256', leaf.spki, 'base64url');
    const certificate = { der, identifiers, notBeforeMs, notAfterMs, spkiHash };
    return { ...issuer, serial, certificate, ...status };
  });
}

/** An outdated CRL is accepted: a revocation does not expire with it. */
export function verifyCrl(authorities: Authorities, der: Uint8Array): VerifiedCrl | Skipped {
  return orInvalid('the CRL', () => {
    const crl = parseAnyCrl(der);
    const issuer = findIssuer(authorities, crl.issuer, (each) => isCrlSignedBy(crl, each));
    if ('outcome' in issuer) return issuer;
    if (isIndirect(crl)) refuse("an indirect CRL may list other issuers' certificates");
    return { ...crl, ...issuer };
  });
}

export function entryItem(crl: VerifiedCrl, entry: DerValue): ImportItem | Skipped {
  return orInvalid('a CRL entry', () => {
    const { serial, atMs, reason } = readCrlEntry(entry);
    const isHold = reason === REVOCATION_REASONS.certificateHold && !isFromAkamu(crl);
    if (isHold || reason === REMOVE_FROM_CRL) return { serial, outcome: 'hold' };
    requireStorable(serial, atMs);
    const known = isRevocationReason(reason) ? reason : REVOCATION_REASONS.unspecified;
    return { ca: crl.ca, serial, revocation: { atMs, reason: known } };
  });
}

/** Akamu's own holds are permanent. Its CRL numbers start with the time of signing, in seconds. */
function isFromAkamu({ number, thisUpdateMs, nextUpdateMs = 0 }: AnyCrl): boolean {
  const signedMs = Number(number >> 32n) * 1000;
  return thisUpdateMs <= signedMs && signedMs <= nextUpdateMs;
}

/** The revocation is not signed, but an administrator may revoke any certificate. */
function readArchiveLine(text: string): { pem: string } & Pick<ImportItem, 'revocation'> {
  const line = parseJson(text);
  const { pem, revokedMs = null, reason: name } = isJsonObject(line) ? line : {};
  if (!string(pem)) refuse('the line is not JSON with a "pem" member');
  if (revokedMs === null) return { pem };
  const reason = string(name) ? ownValue(REVOCATION_REASONS, name) : undefined;
  if (!time(revokedMs) || reason === undefined) refuse('"revokedMs" or "reason" is invalid');
  return { pem, revocation: { atMs: revokedMs, reason } };
}

function findIssuer(
  authorities: Authorities,
  name: Uint8Array,
  hasSigned: (issuer: Certificate) => boolean,
): { readonly ca: string } | Skipped {
  for (const { id, issuer, history } of authorities.values()) {
    if (history === undefined && hasSigned(issuer.certificate)) return { ca: id };
    const key = history?.issuers.find(({ certificates }) => certificates.some(hasSigned));
    if (key) return key.status === 'trusted' ? { ca: key.id } : { outcome: 'untrusted-issuer' };
  }
  const commonName = unlessMalformed(() => commonNamesOf(name, 'the issuer'))?.at(-1);
  return {
    outcome: 'other-issuer',
    ...(commonName && { detail: `issued by ${quote(commonName)}` }),
  };
}

function requireStorable(serial: string, ...timesMs: readonly number[]): void {
  if (!isSerial(serial)) refuse('a serial number is negative, or longer than 20 bytes');
  if (!timesMs.every(time)) refuse('a date is before 1970');
}

function orInvalid<T>(what: string, read: () => NoInfer<T> | Skipped): T | Skipped {
  const reading = attempt(what, read);
  return reading.ok ? reading.value : { outcome: 'invalid', detail: reading.reason };
}
