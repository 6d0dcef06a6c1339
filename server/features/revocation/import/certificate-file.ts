// Finds the certificate that `akamu revoke FILE` means, and imports it if the server lacks it.

import { FileError } from '../../../../io/files/operator-file.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { lookUpFile } from '../../certificates/cli/serial.ts';
import { lostFileCommand } from '../selection-warnings.ts';
import { SKIP_REASONS } from './contract.ts';

/** Returns its serial number. */
export async function ensureStored(
  server: AdminServer,
  file: string,
  reason: number,
): Promise<string> {
  const { pem, serial, stored } = await lookUpFile(server, file);
  // Only an administrator may import, but other roles may revoke a stored certificate.
  if (stored !== undefined) return stored.serial;
  const input = { certificates: [pem] };
  const { results } = await callRoute(server, 'POST /admin/import/certs', input, 'results');
  const { outcome, detail, ca } = results[0]!;
  if (outcome === 'imported' || outcome === 'known') return serial!;
  if (outcome === 'ca-certificate') {
    const fix = { fix: 'to revoke an intermediate, see', command: 'akamu ca root-list --help' };
    throw new FileError(file, `is ${SKIP_REASONS[outcome]}`, fix);
  }
  if (outcome === 'serial-taken' && ca !== undefined) {
    const command = `${lostFileCommand(serial!, ca.split('.', 1)[0]!, reason)} --force`;
    const fix = `to revoke every certificate of that CA with this number, run: ${command}`;
    throw new AdminFailure({ problem: `cannot revoke ${file}: ${SKIP_REASONS[outcome]}`, fix });
  }
  throw new AdminFailure(
    `cannot revoke ${file}: ${SKIP_REASONS[outcome]}${detail ? ` (${detail})` : ''}`,
  );
}
