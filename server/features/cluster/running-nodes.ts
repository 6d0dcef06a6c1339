// Finds out which nodes run at some URLs. Every gossip response names its node, even a refusal, so
// this needs no keys, and works after the cluster secret was rotated.
// Invariant: it changes nothing on those nodes. The result is not authenticated, so it must only
// hold a command back, or raise a finding.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { ProbeFailure } from '../../../core/features/cluster/rejoin.ts';
import { errorCode } from '../../../core/lib/errors.ts';
import { explainConnectionError } from '../../../io/connection-error.ts';
import { NODE_ID_HEADER } from '../../../io/peer/channel/channel.ts';
import { makeJoinRequest } from '../../../io/peer/channel/join-config.ts';
import { PeerClient } from '../../../io/peer/https-client.ts';
import { GOSSIP_PATHS } from '../../../io/peer/paths.ts';
import { trustingContext } from '../../../io/pki/client-tls.ts';
import { readTlsTrust } from '../../../io/pki/trust-anchors.ts';
import { caPaths } from '../../ca/config.ts';
import type { Config } from '../../config/config.ts';

/** The errors of a connection that never reached the host. */
const UNREACHABLE: readonly (string | undefined)[] = [
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'EHOSTDOWN',
  'ENETUNREACH',
  'EADDRNOTAVAIL',
  'ETIMEDOUT',
  'UND_ERR_CONNECT_TIMEOUT',
];
export const NO_NODE_ID: ProbeFailure = {
  reason: 'the response has no node ID',
  isListening: true,
};

export async function findRunningNodes(config: Config, urls: readonly string[]) {
  const roots = config.ca.map((ca) => caPaths(ca).rootCert).filter(existsSync);
  const ownCas = roots.map(readTlsTrust).join('');
  const client = new PeerClient(() => ({ secureContext: trustingContext(ownCas) }));
  const { type, ...endpoint } = GOSSIP_PATHS.settings;
  const body = makeJoinRequest(randomBytes(32));
  const request = { ...endpoint, headers: { 'Content-Type': type }, body };
  const running = new Map<string, string>();
  const serving = new Set<string>();
  const failures = new Map<string, ProbeFailure>();
  await Promise.all(
    [...new Set(urls)].map(async (url) => {
      try {
        const { status, headers } = await client.post({ ...request, url });
        const node = headers[NODE_ID_HEADER.toLowerCase()];
        if (typeof node === 'string') running.set(node, url);
        else failures.set(url, NO_NODE_ID);
        if (typeof node === 'string' && status !== 503) serving.add(node);
      } catch (error) {
        const failure = probeFailure(error as Error);
        if (failure !== undefined) failures.set(url, failure);
      }
    }),
  );
  client.close();
  return { running, serving, failures };
}

/** Undefined if every address of the host refused the connection: only that shows that no node runs. */
export function probeFailure({ message, cause }: Error): ProbeFailure | undefined {
  const errors: readonly unknown[] = cause instanceof AggregateError ? cause.errors : [cause];
  const others = errors.filter((error) => errorCode(error) !== 'ECONNREFUSED');
  if (others.length === 0) return undefined;
  return {
    // Without the fix, which is meant for a running node.
    reason: cause === undefined ? message : explainConnectionError(others[0]).problem,
    isListening: others.some((error) => !UNREACHABLE.includes(errorCode(error))),
  };
}
