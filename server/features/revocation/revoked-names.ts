// Finds the names of revoked certificates and CAs for a search of the audit log.
// Invariant: a serial number alone is no match if the event names a CA, because CAs can share one.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { wholeNamesOf } from '../../../core/features/acme/records/records.ts';
import { formatSubject } from '../../../io/pki/x509/certificate.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { loadRecords } from '../../api/find.ts';
import type { NamelessRevocation } from '../audit/revoked-names.ts';
import type { Authorities } from '../ca/issuers.ts';
import { casByIssuer } from './import/issuers.ts';

export async function certificateNames(
  reader: Reader,
  authorities: Authorities,
  revocations: readonly NamelessRevocation[],
): Promise<readonly string[]> {
  const serials = revocations.map(({ serial }) => serial);
  const records = await loadRecords(reader, CERTIFICATE.name, serials);
  const cas = casByIssuer(authorities);
  return revocations.map(({ serial, ca, isCa }) => {
    if (isCa) return caSubject(authorities, ca, serial);
    const record = records.get(serial);
    const spec = record && CERTIFICATE.read(record, 'made');
    if (record === undefined || spec === undefined) return '';
    return ca === undefined || cas.get(spec.ca) === ca ? wholeNamesOf(record).own.join(',') : '';
  });
}

function caSubject(authorities: Authorities, ca: string, serial: string): string {
  const { subordinates = [], certificates = [] } = authorities.get(ca)?.history ?? {};
  const known = [...subordinates.map(({ certificate }) => certificate), ...certificates];
  const found = known.find((certificate) => certificate.serial === serial);
  return found ? formatSubject(found) : '';
}
