// Checks that this host can connect to a node of the cluster, and learns which of its own addresses
// it does so from. Invariant: it sends no data, and each attempt has a timeout.

import { once } from 'node:events';
import { connect } from 'node:net';
import { errorCode } from '../../../../core/lib/errors.ts';
import { stableAddress } from '../../../../io/stable-address.ts';
import { portOf } from '../../../config/node/checks.ts';
import { hostOf } from '../../../config/peer-address.ts';

const TIMEOUT_MS = 5_000;

/** The local address of a connection to the first URL that accepts one, or why none did. */
export async function routeTo(
  urls: readonly string[],
): Promise<Record<'url' | 'address', string> | { readonly failures: readonly string[] }> {
  const failures: string[] = [];
  for (const url of urls) {
    try {
      return { url, address: stableAddress(await localAddress(url)) };
    } catch (error) {
      failures.push(`${url} (${errorCode(error) ?? 'timed out'})`);
    }
  }
  return { failures };
}

async function localAddress(url: string): Promise<string> {
  const socket = connect({ host: hostOf(url), port: portOf(new URL(url)), timeout: TIMEOUT_MS });
  socket.once('timeout', () => socket.destroy(new Error('timed out')));
  await once(socket, 'connect');
  const address = socket.localAddress!;
  socket.destroy();
  return address;
}
