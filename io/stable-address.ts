// Finds an address of this host that is safe to write into a config file. With IPv6 privacy
// extensions (RFC 8981), a host prefers temporary addresses, which last for days at most.
// Node.js does not say which those are, so this works only on Linux.

import { readFileSync } from 'node:fs';
import { toHex } from '../core/lib/bytes.ts';
import { orUndefined } from '../core/lib/errors.ts';
import { bytesToIp, ipToBytes } from '../core/lib/names/ip-address.ts';

const IFA_F_TEMPORARY = 0x01;
/** A temporary address shares its /64 with the address that it was derived from. */
const PREFIX_HEX_DIGITS = 16;

/** `address`, or the stable address in its network if it is temporary. */
export function stableAddress(address: string, table: string = readAddressTable()): string {
  const bytes = ipToBytes(address);
  if (bytes === undefined) return address;
  const rows = table.split('\n').map(parseRow);
  const own = rows.find(({ hex }) => hex === toHex(bytes));
  if (!own?.isTemporary) return address;
  const prefix = own.hex.slice(0, PREFIX_HEX_DIGITS);
  const stable = rows.find(({ hex, device, isTemporary }) => {
    return !isTemporary && device === own.device && hex.startsWith(prefix);
  });
  return stable === undefined ? address : bytesToIp(Buffer.from(stable.hex, 'hex'));
}

function parseRow(line: string) {
  const [hex = '', device, _prefixLength, _scope, flags = ''] = line.split(' ');
  return { hex, device, isTemporary: (Number.parseInt(flags, 16) & IFA_F_TEMPORARY) !== 0 };
}

/** Empty if this is not Linux, or has no IPv6. */
function readAddressTable(): string {
  return orUndefined(() => readFileSync('/proc/net/if_inet6', 'utf8')) ?? '';
}
