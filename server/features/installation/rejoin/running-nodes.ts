// Finds out which nodes run at some URLs. Every gossip response names its node, even a refusal, so
// this needs no keys, and works after the cluster secret was rotated.
// Invariant: it changes nothing on those nodes. The result is not authenticated, so it must only
// hold a command back.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { NODE_ID_HEADER } from '../../../../io/peer/channel/channel.ts';
import { makeJoinRequest } from '../../../../io/peer/channel/join-config.ts';
import { PeerClient } from '../../../../io/peer/https-client.ts';
import { GOSSIP_PATHS } from '../../../../io/peer/paths.ts';
import { trustingContext } from '../../../../io/pki/client-tls.ts';
import { readTlsTrust } from '../../../../io/pki/trust-anchors.ts';
import type { Config } from '../../../config/config.ts';
import { caPaths } from '../../ca/authority/config.ts';

/** The URLs by node ID. */
export async function findRunningNodes(
  config: Config,
  urls: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const roots = config.ca.map((ca) => caPaths(ca).rootCert).filter(existsSync);
  const ownCas = roots.map(readTlsTrust).join('');
  const client = new PeerClient(() => ({ secureContext: trustingContext(ownCas) }));
  const { type, ...endpoint } = GOSSIP_PATHS.settings;
  const body = makeJoinRequest(randomBytes(32));
  const request = { ...endpoint, headers: { 'Content-Type': type }, body };
  const found = await Promise.all(
    [...new Set(urls)].map(async (url) => {
      const response = await client.post({ ...request, url }).catch(() => undefined);
      const node = response?.headers[NODE_ID_HEADER.toLowerCase()];
      return typeof node === 'string' ? [[node, url] as const] : [];
    }),
  );
  client.close();
  return new Map(found.flat());
}
