// Shortens serial numbers for lists, and expands them again.

import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { fetchFound } from '../../../cli/search-results.ts';
import { SERIAL_DIGITS } from '../../ca/cli/serial.ts';

/** Short serial numbers are sequential, so they differ only at the end. */
const MAX_SHOWN = 16;

/** A serial number as shown in lists. */
export function listedSerial(serial: string): string {
  return serial.length <= MAX_SHOWN ? serial : serial.slice(0, SERIAL_DIGITS);
}

/** The full serial number with this prefix; undefined if there is none. */
export async function serialFrom(
  server: AdminServer,
  beginning: string,
): Promise<string | undefined> {
  const query = { serial: beginning };
  const { items } = await fetchFound(server, 'GET /admin/certs', query, 2);
  if (items.length <= 1) return items[0]?.serial;
  // A short serial number can also be the prefix of others.
  if (await fetchCertificate(server, beginning)) return beginning;
  throw new AdminFailure('more than one serial number has this prefix; give more digits');
}

/** The certificate with exactly this serial number, if there is one. */
export async function fetchCertificate(server: AdminServer, serial: string) {
  try {
    return await callRoute(server, 'GET /admin/certs/{serial}', { serial }, 'pem');
  } catch (error) {
    if (error instanceof AdminFailure && error.status === 404) return undefined;
    throw error;
  }
}
