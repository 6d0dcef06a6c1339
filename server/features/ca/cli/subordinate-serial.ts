// Recognizes the serial number of a subordinate CA in commands that are meant for leaves.

import { matchSerial } from '../../../../core/lib/serial.ts';
import { quote } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer } from '../../../cli/admin-client.ts';
import { caOption } from '../next-steps.ts';
import { fetchCas } from './exposed-keys.ts';

/** Throws if the text is the serial number of a subordinate CA, or a long enough prefix. */
export async function refuseSubordinate(server: AdminServer, text: string): Promise<void> {
  for (const ca of await fetchCas(server)) {
    const [found] = matchSerial(text, ca.subordinates);
    if (found === undefined) continue;
    const { serial, subject, state } = found;
    const changes =
      `\nTo renew it: akamu ca sign CSR${caOption(ca)} --replaces ${serial}` +
      `\nTo revoke it with the root key: akamu ca root-list${caOption(ca)} --revoke ${serial}`;
    throw new AdminFailure(
      `${serial} is the ${state} subordinate CA ${quote(subject)}\n` +
        `To see it: akamu ca show${caOption(ca)}${state === 'revoked' ? '' : changes}`,
    );
  }
}
