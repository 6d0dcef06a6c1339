// Keys derived from the cluster secret's `membership` key (cluster-secret.ts): they prove
// membership, and wrap the node's own keys in its database.
// Invariant: each purpose has its own key, which reveals nothing about the others.

import { hkdfSync } from 'node:crypto';

const SECRET_BYTES = 32;
const PURPOSES = {
  identity: 'akamu cluster identity exchange v1',
  proof: 'akamu cluster sealed proof v1',
  'node keys': 'akamu cluster node key wrapping v1',
  enquiry: 'akamu cluster enquiry v1',
  settings: 'akamu cluster settings v1',
} as const;

/** 32 bytes for one purpose. */
export function clusterKey(clusterSecret: Uint8Array, purpose: keyof typeof PURPOSES): Uint8Array {
  if (clusterSecret.length !== SECRET_BYTES)
    throw new RangeError('a cluster secret must be 32 bytes long');
  const info = PURPOSES[purpose];
  return new Uint8Array(hkdfSync('sha256', clusterSecret, '', info, SECRET_BYTES));
}
