// Turns the lines of an index.txt into items for the core. The file is unsigned and names no issuer.
// Invariant: a line never revokes a stored certificate that it does not match. Without a certificate,
// it counts only if the administrator names its issuer.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import {
  serialKeys,
  showsRevocation,
} from '../../../../core/features/acme/records/revoked-serial.ts';
import type { ImportItem } from '../../../../core/features/revocation/import.ts';
import type { UnappliedLine } from '../../../../core/features/revocation/index-lines.ts';
import { type Certificate, parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../../io/pki/x509/signed-by.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { type Authorities, ownCertificates } from '../../ca/issuers.ts';
import { type IndexLine, mismatch, parseIndexLine, readableSubject } from './index-file.ts';
import { casByIssuer, type ImportIssuer, knownIssuers } from './issuers.ts';
import { orInvalid, requireStorable, type Unchanged } from './verify.ts';

/** The stored certificate with a line's serial number: its issuer, and how it differs from the line. */
type Comparison = { readonly ca: string; readonly detail: string | undefined };

const UNAPPLIED: readonly Unchanged['outcome'][] = ['unmatched', 'mismatch'];

/** `page` has an entry for each line. `notes` are for `note-index-lines`. */
export async function matchIndex(
  { records }: OperatorSide,
  authorities: Authorities,
  texts: readonly string[],
  issuer: ImportIssuer | undefined,
): Promise<{ page: (ImportItem | Unchanged)[]; notes: UnappliedLine[] }> {
  const lines = texts.map((text) => orInvalid<IndexLine>('the line', () => parseIndexLine(text)));
  const keys = lines.flatMap(({ serial }) => (serial === undefined ? [] : serialKeys(serial)));
  const loaded = (await records.load(keys)).filter((record) => record !== undefined);
  const stored = Map.groupBy(loaded, ({ id }) => id);
  const own = ownCertificates(authorities);
  const issuers = knownIssuers(authorities);
  const compared = lines.map((line) =>
    'outcome' in line ? undefined : compare(line, stored.get(line.serial) ?? []),
  );
  const page = lines.map((line, at): ImportItem | Unchanged => {
    if ('outcome' in line) return line;
    const { serial } = line;
    const certificate = own.find((each) => each.serial === serial && !mismatch(line, each));
    if (certificate !== undefined)
      return { serial, outcome: ownOutcome(line, certificate, issuers) };
    const found = stored.get(serial) ?? [];
    const item = orInvalid<ImportItem>('the line', () => itemOf(line, compared[at], issuer));
    const isUnmatched = 'outcome' in item && item.outcome === 'unmatched';
    // With several issuers, an earlier revocation of this serial number may be another's.
    return isUnmatched && issuers.length === 1 && found.some(showsRevocation)
      ? { serial, outcome: 'known' }
      : item;
  });
  const ca = issuer?.id ?? onlyCa(authorities, compared);
  const notes = lines.flatMap((line, at) => {
    const item = page[at]!;
    if ('outcome' in line || !('outcome' in item)) return [];
    const { revocation, ...certificate } = line;
    const isMismatch = compared[at]?.detail !== undefined;
    // An earlier release has stored the lines of holds.
    const mayEndHold = compared[at] !== undefined && !isMismatch && !revocation;
    if (!UNAPPLIED.includes(item.outcome) && !mayEndHold) return [];
    return {
      ...certificate,
      subject: readableSubject(line.subject),
      ...(revocation && { revokedMs: Math.max(0, revocation.atMs) }),
      ...(ca !== undefined && { ca }),
      isHeld: false,
      isMismatch,
    };
  });
  return { page, notes };
}

function compare(line: IndexLine, records: readonly StoredRecord[]): Comparison | undefined {
  const certificate = records.find(({ kind }) => kind === CERTIFICATE.name);
  const spec = certificate && CERTIFICATE.read(certificate, 'made');
  if (spec === undefined) return undefined;
  const parsed = unlessMalformed(() => parseCertificate(Buffer.from(spec.der, 'base64')));
  return { ca: spec.ca, detail: parsed ? mismatch(line, parsed) : 'its record is damaged' };
}

/** The CA of all the certificates that the lines match, or else the only one that is configured. */
function onlyCa(authorities: Authorities, compared: readonly (Comparison | undefined)[]) {
  const cas = casByIssuer(authorities);
  const matched = compared.flatMap((each) => (each && !each.detail ? [cas.get(each.ca)] : []));
  const [only, ...others] = new Set(matched.length > 0 ? matched : cas.values());
  return others.length === 0 ? only : undefined;
}

/** For a line about a certificate in our own chain. Its signer tells whose index this is. */
function ownOutcome(
  { revocation }: IndexLine,
  certificate: Certificate,
  issuers: readonly ImportIssuer[],
): Unchanged['outcome'] {
  const signers = issuers.flatMap(({ certificates }) => certificates);
  if (!signers.some((signer) => isSignedBy(certificate, signer))) return 'parent-index';
  return revocation ? 'ca-certificate' : 'known';
}

function itemOf(
  line: IndexLine,
  stored: Comparison | undefined,
  issuer: ImportIssuer | undefined,
): ImportItem | Unchanged {
  const { serial, revocation, notAfterMs } = line;
  const detail = stored?.detail;
  // Two issuers can share a serial number.
  const isOtherIssuer = stored && issuer && !issuer.ids.includes(stored.ca);
  if (detail && !isOtherIssuer) return { serial, outcome: 'mismatch', detail };
  if (notAfterMs <= Date.now()) return { serial, outcome: 'expired' };
  const ca = stored && !detail ? stored.ca : issuer?.id;
  if (revocation === undefined)
    return { serial, outcome: stored && !detail ? 'known' : 'unmatched' };
  requireStorable(serial, revocation.atMs);
  return ca === undefined ? { serial, outcome: 'unmatched' } : { ca, serial, revocation };
}
