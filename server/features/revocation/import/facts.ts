// Reads from a CRL and from a certificate what the core needs to decide whether one covers the other.

import { hash } from 'node:crypto';
import type { Timestamp } from '../../../../core/crdt/hlc.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { CertificateFacts } from '../../../../core/features/revocation/coverage.ts';
import {
  type CrlFacts,
  type CrlScope,
  fitsRecord,
  MAX_HOLDS,
} from '../../../../core/features/revocation/evidence.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import { CLOCK_GRACE_MS } from '../../../../core/lib/time.ts';
import { type Certificate, isCaCertificate } from '../../../../io/pki/x509/certificate.ts';
import {
  type AnyCrl,
  baseNumberOf,
  REMOVE_FROM_CRL,
  serialsWithReason,
} from '../../../../io/pki/x509/crl-reader.ts';
import {
  type DistributionPoint,
  distributionPointsOf,
  issuingPointOf,
} from '../../../../io/pki/x509/distribution-point.ts';
import { findExtension } from '../../../../io/pki/x509/extension-reader.ts';
import { unlessMalformed } from '../../../../io/pki/x509/refusal.ts';

/** Why a CRL cannot show that a certificate is good, if it cannot. */
export function whyNoEvidence(crl: AnyCrl, facts: CrlFacts, nowMs: number): string | undefined {
  if (isFromAkamu(crl)) return 'Akamu signed it';
  if (crl.thisUpdateMs > nowMs + CLOCK_GRACE_MS) return 'its date is in the future';
  if (!fitsRecord(facts)) return 'it has an oversized field';
  return undefined;
}

/** Whether a line of an archive has the whole status. It proves nothing about an earlier import. */
export function wasIssuedByAkamu({ order }: JsonObject): boolean {
  return typeof order === 'string' && order !== IMPORTED;
}

export function isFromAkamu(crl: AnyCrl): boolean {
  return signedByAkamuMs(crl) !== undefined;
}

/** Akamu backdates `thisUpdate`, but its CRL numbers start with the time of signing, in seconds. */
export function signedByAkamuMs({ number, thisUpdateMs, nextUpdateMs = 0 }: AnyCrl) {
  const signedMs = Number(number >> 32n) * 1000;
  return thisUpdateMs <= signedMs && signedMs <= nextUpdateMs ? signedMs : undefined;
}

/** Throws X509Refusal or DerError. */
export function crlFacts(crl: AnyCrl): CrlFacts {
  const { thisUpdateMs, nextUpdateMs, number, extensions } = crl;
  const baseNumber = baseNumberOf(crl);
  return {
    thisUpdateMs,
    ...(nextUpdateMs !== undefined && { nextUpdateMs }),
    number: String(number),
    scope: scopeOf(crl),
    ...(baseNumber !== undefined && { baseNumber: String(baseNumber) }),
    namesDelta: findExtension(extensions, 'freshestCrl') !== undefined,
    // Its holds become revocations. Only evidence that an earlier release has stored lists any.
    holds: [],
    releases: serialsWithReason(crl, REMOVE_FROM_CRL).slice(0, MAX_HOLDS),
  };
}

export function certificateFacts(
  certificate: Certificate,
  importedAt: Timestamp,
): CertificateFacts {
  const { serial, notBeforeMs, extensions } = certificate;
  return {
    serial,
    notBeforeMs,
    isCa: isCaCertificate(certificate),
    // A point that cannot be read matches no CRL's name.
    points: unlessMalformed(() => pointsOf(certificate)) ?? [{ names: [] }],
    namesDelta: findExtension(extensions, 'freshestCrl') !== undefined,
    importedAt,
  };
}

function pointsOf({ extensions }: Certificate): CertificateFacts['points'] {
  return distributionPointsOf(extensions).map((point) => ({
    // The names of an indirect point belong to another issuer's CRL.
    names: point.isIndirect ? [] : nameHashes(point),
    ...(point.reasons && { reasons: point.reasons }),
  }));
}

function scopeOf({ extensions }: AnyCrl): CrlScope {
  const point = issuingPointOf(extensions);
  if (point === undefined) return {};
  const { names, reasons, onlyLeaves, onlyCas, onlyAttributes } = point;
  const only = onlyAttributes ? 'attributes' : onlyCas ? 'cas' : onlyLeaves && 'leaves';
  return {
    ...(names.length > 0 && { names: nameHashes(point) }),
    ...(only && { only }),
    ...(reasons && { reasons }),
  };
}

function nameHashes({ names }: DistributionPoint): readonly string[] {
  return names.map(({ bytes }) => hash('sha256', bytes, 'base64url')).sort();
}
