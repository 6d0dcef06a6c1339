// The reference model for sets of names, and for the names that a grant covers.
// The rules in model.ts apply.

import { type Identifier, identifierKey } from '../../../../core/lib/names/identifier.ts';
import { ipToBytes } from '../../../../core/lib/names/ip-address.ts';

/** The distinct names, in the order in which an order lists them. */
export function nameKeys(names: readonly Identifier[]): readonly string[] {
  return [...new Set(names.map(identifierKey))].sort();
}

/** A grant is one DNS name, `*.domain` for all names below a domain, or an IP address or network. */
export function grantCovers(grant: string, { type, value }: Identifier): boolean {
  if (type === 'dns') {
    const labels = value.split('.');
    return (
      grant === value || labels.some((_, at) => grant === `*.${labels.slice(at + 1).join('.')}`)
    );
  }
  if (type !== 'ip') return false;
  const [base = '', length] = grant.split('/');
  const network = toBits(base);
  const address = toBits(value);
  const prefix = network.slice(0, Number(length ?? network.length));
  return network.length === address.length && address.startsWith(prefix);
}

/** Empty unless the text is an IP address. */
function toBits(text: string): string {
  return Array.from(ipToBytes(text) ?? [], (byte) => byte.toString(2).padStart(8, '0')).join('');
}
