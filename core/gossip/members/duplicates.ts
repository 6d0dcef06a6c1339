// Which of two running copies of one node stops. A process stops only on one of these proofs:
//
// 1. Its own handshake is answered under its ID, with a descriptor that supersedes its own. A
//    process has one URL, and a response is bound to its request, so the two ran at the same time.
// 2. Another process answers its handshake at its own URL (io/peer/calls.ts), and so gets its calls.
//    That does not count if it has answered the other's meanwhile, as behind a load balancer.
// 3. Peers report a later key again after each renewal (core/features/cluster/key-rotator.ts). This
//    works between copies that cannot reach each other.
//
// A descriptor in a record or a request may come from a process that has ended, as after a restore.
// It only causes a handshake.
// Invariant: one copy keeps running. A copy never yields to an older descriptor, and once it has
// stopped, it neither answers handshakes nor renews its key.

import type { NodeDescriptor } from './descriptor.ts';

export const DUPLICATE_REASON = 'another copy of this node is running';

export const DUPLICATE_FIX: string =
  'keep this database, which may have writes that no peer has; to replicate them, stop the other ' +
  'copy and restart this one; then run only one, or give the second an empty database';

/** Whether `other` is this node at another URL, and wins. Peers too keep the later descriptor. */
export function supersedes(other: NodeDescriptor, self: NodeDescriptor): boolean {
  if (other.node !== self.node || other.url === self.url) return false;
  return other.madeMs === self.madeMs ? other.url < self.url : other.madeMs > self.madeMs;
}
