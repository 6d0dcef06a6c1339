// The paths at which nodes call each other on the admin listener, and what each call may cost.
// Invariant: both sides go by this one table.

import { FAST_BYTES, FAST_TYPE, INTRODUCTION_TYPE, SEALED_TYPE } from '../../io/channel/channel.ts';

interface GossipPath {
  readonly path: string;
  /** Media type of the body and of its answer. */
  readonly type: string;
  /** Largest body and answer; nothing of ACME's max_body_bytes. */
  readonly maxBytes: number;
  /** From the call to the last byte of the answer. */
  readonly timeoutMs: number;
}

export type GossipPathName = 'sync' | 'fast' | 'identity' | 'settings';

export function isPeerPath(path: string): boolean {
  return Object.values(GOSSIP_PATHS).some((each) => each.path === path);
}

export const GOSSIP_PATHS: Readonly<Record<GossipPathName, GossipPath>> = {
  /** Exchange records. */
  sync: {
    path: '/admin/gossip/sync',
    type: SEALED_TYPE,
    maxBytes: 16 * 1024 * 1024,
    timeoutMs: 20_000,
  },
  /** What is short and hurries: spend a nonce for a client, exchange what was just written. */
  fast: {
    path: '/admin/gossip/fast',
    type: FAST_TYPE,
    maxBytes: FAST_BYTES,
    timeoutMs: 3_000,
  },
  /** Become known: two keys and a proof. */
  identity: {
    path: '/admin/gossip/identity',
    type: INTRODUCTION_TYPE,
    maxBytes: 64 * 1024,
    timeoutMs: 10_000,
  },
  /** Hear what a new node has to have in common with the others. */
  settings: {
    path: '/admin/gossip/settings',
    type: FAST_TYPE,
    maxBytes: 8 * 1024 * 1024,
    timeoutMs: 10_000,
  },
};
