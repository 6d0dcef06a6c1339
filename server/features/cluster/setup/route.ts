// Checks that this host can connect to a node of the cluster, and learns which of its own addresses
// it does so from. Invariant: it sends no data, and each attempt has a timeout.

import { connect } from 'node:net';
import { errorCode } from '../../../../core/lib/errors.ts';
import { stableAddress } from '../../../../io/stable-address.ts';

const TIMEOUT_MS = 5_000;

/** The local address of a connection to the first URL that accepts one, or why none did. */
export async function routeTo(
  urls: readonly string[],
): Promise<Record<'url' | 'address', string> | { readonly failures: readonly string[] }> {
  const failures: string[] = [];
  for (const url of urls) {
    try {
      return { url, address: stableAddress(await localAddress(new URL(url))) };
    } catch (error) {
      failures.push(`${url} (${errorCode(error) ?? 'timed out'})`);
    }
  }
  return { failures };
}

function localAddress({ hostname, port, protocol }: URL): Promise<string> {
  return new Promise((resolve, reject) => {
    const host = hostname.replace(/^\[|\]$/g, '');
    const usual = protocol === 'https:' ? 443 : 80;
    const socket = connect({ host, port: Number(port || usual), timeout: TIMEOUT_MS });
    socket.on('error', reject);
    socket.once('timeout', () => socket.destroy(new Error('timed out')));
    socket.once('connect', () => {
      resolve(socket.localAddress!);
      socket.destroy();
    });
  });
}
