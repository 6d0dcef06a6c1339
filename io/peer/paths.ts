// The peer endpoints, with their size limits and timeouts. The client and the server share this table.

import { FAST_BYTES, FAST_TYPE, INTRODUCTION_TYPE, SEALED_TYPE } from './channel/channel.ts';

export type GossipPathName = keyof typeof GOSSIP_PATHS;

export function isPeerPath(path: string): boolean {
  return Object.values(GOSSIP_PATHS).some((each) => each.path === path);
}

/**
 * The media type and the size limit apply to the request and the response, whatever ACME's
 * max_body_bytes is. The timeout covers the whole call, up to the last byte of the response.
 */
export const GOSSIP_PATHS = {
  /** Sealed sync. */
  sync: {
    path: '/admin/gossip/sync',
    type: SEALED_TYPE,
    maxBytes: 16 * 1024 * 1024,
    timeoutMs: 20_000,
  },
  /** Short, latency-sensitive calls, such as forwarding a request and syncing recent writes. */
  fast: {
    path: '/admin/gossip/fast',
    type: FAST_TYPE,
    maxBytes: FAST_BYTES,
    timeoutMs: 3_000,
  },
  /** The handshake. */
  identity: {
    path: '/admin/gossip/identity',
    type: INTRODUCTION_TYPE,
    maxBytes: 64 * 1024,
    timeoutMs: 10_000,
  },
  /** The shared settings, for a joining node. */
  settings: {
    path: '/admin/gossip/settings',
    type: FAST_TYPE,
    maxBytes: 8 * 1024 * 1024,
    timeoutMs: 10_000,
  },
};
