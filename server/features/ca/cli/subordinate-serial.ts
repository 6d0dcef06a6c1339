// Recognizes the serial number of a subordinate CA in commands that are meant for leaves.

import { quote } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer } from '../../../cli/admin-client.ts';
import { caOption, fetchCas } from './exposed-keys.ts';
import { SERIAL_DIGITS, serialOf } from './serial.ts';

/** Throws if these digits are the serial number of a subordinate CA, or a long enough prefix. */
export async function refuseSubordinate(server: AdminServer, digits: string): Promise<void> {
  for (const ca of await fetchCas(server)) {
    const found = ca.subordinates?.find(({ serial }) => {
      return (
        serial === serialOf(digits) || (digits.length >= SERIAL_DIGITS && serial.startsWith(digits))
      );
    });
    if (found === undefined) continue;
    const { serial, subject, state } = found;
    const changes = `\nTo renew it: akamu ca sign CSR${caOption(ca)}\nTo revoke it with the root key: akamu ca root-list${caOption(ca)} --revoke ${serial}`;
    throw new AdminFailure(
      `${serial} is the ${state} subordinate CA ${quote(subject)}\n` +
        `To see it: akamu ca show${caOption(ca)}${state === 'revoked' ? '' : changes}`,
    );
  }
}
