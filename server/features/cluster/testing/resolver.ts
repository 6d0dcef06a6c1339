// Makes `localhost` seem to have other addresses. Connections still go to this host.

import dns from 'node:dns/promises';
import { isIP } from 'node:net';
import { throwSystemError, withStub } from '../../../../io/testing/builtin-stub.ts';

/** Without addresses, the lookup fails. */
export function withAddresses(addresses: readonly string[], body: () => unknown): Promise<void> {
  const lookup = async (host: string) => {
    const found = isIP(host) ? [host] : addresses;
    if (found.length === 0) throwSystemError('EAI_AGAIN');
    return found.map((address) => ({ address, family: isIP(address) }));
  };
  return withStub(dns, 'lookup', lookup as unknown as typeof dns.lookup, body);
}

export function byName(url: string): string {
  return url.replace('127.0.0.1', 'localhost');
}
