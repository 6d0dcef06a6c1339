// Turns the lines of an index.txt into items for the core. The file is unsigned and names no issuer.
// Invariant: a line never revokes a stored certificate that it does not match. Without a certificate,
// it counts only if the administrator names its issuer.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import {
  revokingIssuers,
  serialKeys,
} from '../../../../core/features/acme/records/revoked-serial.ts';
import type { ImportItem } from '../../../../core/features/revocation/import.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { groupBy } from '../../../api/find.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import type { Authorities } from '../../ca/issuers.ts';
import { type IndexLine, mismatch, parseIndexLine } from './index-file.ts';
import { type ImportIssuer, ownCertificates } from './issuers.ts';
import { orInvalid, requireStorable, type Unchanged } from './verify.ts';

export async function matchIndex(
  { records }: OperatorSide,
  authorities: Authorities,
  texts: readonly string[],
  issuer: ImportIssuer | undefined,
): Promise<(ImportItem | Unchanged)[]> {
  const lines = texts.map((text) => orInvalid<IndexLine>('the line', () => parseIndexLine(text)));
  const keys = lines.flatMap(({ serial }) => (serial === undefined ? [] : serialKeys(serial)));
  const found = (await records.load(keys)).filter((record) => record !== undefined);
  const stored = groupBy(found, ({ id }) => id);
  const own = ownCertificates(authorities);
  return lines.map((line) => {
    if ('outcome' in line) return line;
    const { serial, revocation } = line;
    if (own.some((each) => each.serial === serial && mismatch(line, each) === undefined)) {
      return { serial, outcome: revocation ? 'ca-certificate' : 'known' };
    }
    return orInvalid('the line', () => itemOf(line, stored.get(serial) ?? [], issuer));
  });
}

/** `records` are those with its serial number. */
function itemOf(
  line: IndexLine,
  records: readonly StoredRecord[],
  issuer: ImportIssuer | undefined,
): ImportItem | Unchanged {
  const { serial, revocation, notAfterMs } = line;
  if (notAfterMs <= Date.now()) return { serial, outcome: 'expired' };
  if (revocation?.reason === REVOCATION_REASONS.certificateHold) return { serial, outcome: 'hold' };
  if (revocation) requireStorable(serial, revocation.atMs);
  const certificate = records.find(({ kind }) => kind === CERTIFICATE.name);
  const spec = certificate && CERTIFICATE.read(certificate, 'made');
  if (spec !== undefined) {
    const detail = mismatch(line, parseCertificate(Buffer.from(spec.der, 'base64')));
    if (detail === undefined) {
      return revocation ? { ca: spec.ca, serial, revocation } : { serial, outcome: 'known' };
    }
    // Two issuers can share a serial number.
    if (issuer?.ids.includes(spec.ca) !== false) return { serial, outcome: 'mismatch', detail };
  }
  if (revocation && issuer) return { ca: issuer.id, serial, revocation };
  const isRevoked = records.some((record) => revokingIssuers(record).length > 0);
  return { serial, outcome: isRevoked ? 'known' : 'unmatched' };
}
