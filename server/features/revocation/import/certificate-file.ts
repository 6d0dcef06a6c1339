// Finds the certificate that `akamu revoke FILE` means, and imports it if the server lacks it.
// Invariant: the serial number alone never counts as a match, because other CAs use the same ones.

import type { X509Certificate } from 'node:crypto';
import { FileError } from '../../../../io/files/operator-file.ts';
import { readX509Certificates } from '../../../../io/pki/credentials.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { fetchCertificate } from '../../acme/cli/serial.ts';
import { serialOf } from '../../ca/cli/serial.ts';
import { refuseSubordinate } from '../../ca/cli/subordinate-serial.ts';
import { SKIP_REASONS } from './contract.ts';

/** Returns its serial number. The file may also hold its chain and its key. */
export async function ensureStored(server: AdminServer, file: string): Promise<string> {
  const [leaf, ...others] = lowestOf(readX509Certificates(file));
  if (leaf === undefined || others.length > 0)
    throw new FileError(file, 'has several certificates', 'revoke one at a time');
  const pem = toPem('CERTIFICATE', leaf.raw);
  const serial = serialOf(leaf.serialNumber);
  // Only an administrator may import, but other roles may revoke a stored certificate.
  if (serial && (await fetchCertificate(server, serial))?.pem === pem) return serial;
  if (leaf.ca) await refuseSubordinate(server, leaf.serialNumber.toLowerCase());
  const input = { certificates: [pem] };
  const { results } = await callRoute(server, 'POST /admin/import/certs', input, 'results');
  const { outcome, detail } = results[0]!;
  if (outcome === 'imported' || outcome === 'known') return serial!;
  if (outcome === 'ca-certificate') {
    const fix = 'to revoke an intermediate, see: akamu ca root-list --help';
    throw new FileError(file, `is ${SKIP_REASONS[outcome]}`, fix);
  }
  throw new AdminFailure(
    `cannot revoke ${file}: ${SKIP_REASONS[outcome]}${detail ? ` (${detail})` : ''}`,
  );
}

/** The leaves, or else the CAs that have issued no other certificate in the file. */
function lowestOf(certificates: readonly X509Certificate[]): readonly X509Certificate[] {
  const leaves = certificates.filter(({ ca }) => !ca);
  if (leaves.length > 0) return leaves;
  return certificates.filter(
    (ca) => !certificates.some((each) => each !== ca && each.checkIssued(ca)),
  );
}
