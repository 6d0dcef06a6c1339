// Turns the certificates and CRLs of an import into items for the core.
// Invariant: an item names an issuer only if that issuer's trusted key has signed it.

import { hash } from 'node:crypto';
import { string, time } from '../../../../core/crdt/shape.ts';
import { isSerial } from '../../../../core/features/acme/records/kinds.ts';
import type { Revocation } from '../../../../core/features/acme/records/serial-entry.ts';
import type { CrlFacts } from '../../../../core/features/revocation/evidence.ts';
import type { ImportItem } from '../../../../core/features/revocation/import.ts';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import { isJsonObject, type JsonObject, ownValue, parseJson } from '../../../../core/lib/json.ts';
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
  parseAnyCrl,
  REMOVE_FROM_CRL,
  readCrlEntry,
  requireUsable,
} from '../../../../io/pki/x509/crl-reader.ts';
import { leafNames } from '../../../../io/pki/x509/leaf-names.ts';
import { commonNamesOf } from '../../../../io/pki/x509/name.ts';
import { attempt, refuse, unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../../io/pki/x509/signed-by.ts';
import { quote } from '../../../../io/printable.ts';
import { type Authorities, ownCertificates } from '../../ca/issuers.ts';
import { MAX_CERTIFICATE_BYTES, MAX_NAMES, type SkipReason } from './contract.ts';
import { crlFacts, isFromAkamu, wasIssuedByAkamu } from './facts.ts';
import { type ImportIssuer, knownIssuers } from './issuers.ts';

/** Something that needs no item, usually because it is skipped. */
export interface Unchanged {
  readonly outcome: SkipReason | 'known';
  readonly serial?: string;
  readonly detail?: string;
}

export type VerifiedCrl = AnyCrl & { readonly ca: string; readonly facts: CrlFacts };

/** `text` is one PEM certificate, or a line of an archive. */
export function verifyCertificate(authorities: Authorities, text: string): ImportItem | Unchanged {
  return orInvalid('the certificate', () => {
    if (!text.startsWith('{')) return certificateItem(authorities, text);
    const line = parseJson(text);
    return archiveItem(authorities, isJsonObject(line) ? line : {});
  });
}

function certificateItem(authorities: Authorities, pem: string): ImportItem | Unchanged {
  const [block, ...others] = fromPem(pem);
  if (block === undefined || others.length > 0) refuse('expected one PEM certificate');
  const parsed = parseCertificate(block.der);
  const { serial, notBeforeMs, notAfterMs } = parsed;
  const isCa = isCaCertificate(parsed);
  const issuer = findIssuer(authorities, parsed.issuer, (each) => isSignedBy(parsed, each));
  const own = isCa ? ownCertificates(authorities) : [];
  const isOwn = own.some(({ spki }) => equalBytes(spki, parsed.spki));
  const isSibling = 'outcome' in issuer && own.some((each) => isSignedBy(parsed, each));
  if (isOwn || isSibling) return { serial, outcome: 'ca-certificate' };
  if ('outcome' in issuer) return { serial, ...issuer };
  requireStorable(serial, notBeforeMs, notAfterMs);
  const identifiers = leafNames(parsed);
  if (parsed.der.length > MAX_CERTIFICATE_BYTES || identifiers.length > MAX_NAMES) {
    refuse(`it has more than ${MAX_CERTIFICATE_BYTES} bytes or ${MAX_NAMES} names`);
  }
  const der = Buffer.from(parsed.der).toString('base64');
  const spkiHash = hash('sha256', parsed.spki, 'base64url');
  return {
    ...issuer,
    serial,
    certificate: { der, identifiers, notBeforeMs, notAfterMs, spkiHash },
  };
}

/** The revocation is not signed, but an administrator may revoke any certificate. */
function archiveItem(authorities: Authorities, line: JsonObject): ImportItem | Unchanged {
  const { pem, serial, issuerKey } = line;
  const revocation = archivedRevocation(line);
  if (string(pem)) {
    const item = certificateItem(authorities, pem);
    if ('outcome' in item) return item;
    const isArchived = wasIssuedByAkamu(line);
    return { ...item, ...(revocation && { revocation }), ...(isArchived && { isArchived }) };
  }
  if (pem !== null) refuse('the line is not JSON with a "pem" member');
  if (revocation === undefined || !string(serial)) {
    refuse('the line has neither a certificate nor a complete revocation');
  }
  requireStorable(serial);
  const issuer = trusted(knownIssuers(authorities).find(({ key }) => key === issuerKey));
  return 'outcome' in issuer ? { serial, ...issuer } : { ...issuer, serial, revocation };
}

function archivedRevocation({
  revokedMs = null,
  reason: name,
}: JsonObject): Revocation | undefined {
  if (revokedMs === null) return undefined;
  const reason = string(name) ? ownValue(REVOCATION_REASONS, name) : undefined;
  if (!time(revokedMs) || reason === undefined) refuse('"revokedMs" or "reason" is invalid');
  return { atMs: revokedMs, reason };
}

/** An outdated CRL is accepted: a revocation does not expire with it. */
export function verifyCrl(authorities: Authorities, der: Uint8Array): VerifiedCrl | Unchanged {
  return orInvalid('the CRL', () => {
    const crl = parseAnyCrl(der);
    const issuer = findIssuer(authorities, crl.issuer, (each) => isCrlSignedBy(crl, each));
    if ('outcome' in issuer) return issuer;
    requireUsable(crl);
    return { ...crl, ...issuer, facts: crlFacts(crl) };
  });
}

/** A hold is a revocation, unless its serial number is in `released`. */
export function entryItem(
  crl: VerifiedCrl,
  entry: DerValue,
  released?: ReadonlySet<string>,
): ImportItem | Unchanged {
  return orInvalid('a CRL entry', () => {
    const { serial, atMs, reason } = readCrlEntry(entry);
    // Akamu's own holds are permanent.
    const isHold = reason === REVOCATION_REASONS.certificateHold && !isFromAkamu(crl);
    if ((isHold && released?.has(serial)) || reason === REMOVE_FROM_CRL)
      return { serial, outcome: 'released' };
    requireStorable(serial, atMs);
    const known = isRevocationReason(reason) ? reason : REVOCATION_REASONS.unspecified;
    return { ca: crl.ca, serial, revocation: { atMs, reason: known } };
  });
}

function findIssuer(
  authorities: Authorities,
  name: Uint8Array,
  hasSigned: (issuer: Certificate) => boolean,
): { readonly ca: string } | Unchanged {
  const issuer = knownIssuers(authorities).find(({ certificates }) => certificates.some(hasSigned));
  if (issuer !== undefined) return trusted(issuer);
  const commonName = unlessMalformed(() => commonNamesOf(name, 'the issuer'))?.at(-1);
  return {
    outcome: 'other-issuer',
    ...(commonName && { detail: `issued by ${quote(commonName)}` }),
  };
}

function trusted(issuer: ImportIssuer | undefined): { readonly ca: string } | Unchanged {
  if (issuer === undefined) return { outcome: 'other-issuer' };
  return issuer.isTrusted ? { ca: issuer.id } : { outcome: 'untrusted-issuer' };
}

export function requireStorable(serial: string, ...timesMs: readonly number[]): void {
  if (!isSerial(serial)) refuse('a serial number is negative, or longer than 20 bytes');
  if (!timesMs.every(time)) refuse('a date is before 1970');
}

export function orInvalid<T>(what: string, read: () => NoInfer<T> | Unchanged): T | Unchanged {
  const reading = attempt(what, read);
  return reading.ok ? reading.value : { outcome: 'invalid', detail: reading.reason };
}
