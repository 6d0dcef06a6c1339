// What a correct CA says of an order: how it stands (RFC 8555 §7.1.6), and what has come of its CSR.
// Invariant and never here: see model.ts.

import type { Record } from '../../core/crdt/record.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import {
  authorizationStatus,
  orderSpec,
  registerMember,
  storedStatus,
} from '../../core/object/records.ts';
import type { Shelf, StatusText } from './model-types.ts';

/** The status of an order by its own state and its authorizations' (§7.1.6). */
export function statusOf(shelf: Shelf, order: Record, nowMs: number): string {
  const stored = storedStatus(order, 'status');
  if (stored !== 'pending') return stored;
  const { expiresMs, createdMs, authorizations } = orderSpec(order);
  if (expiresMs <= nowMs) return 'invalid';
  // One that is not here has yet to come, unless it can have been removed by now.
  const missing = createdMs + DAY_MS > nowMs ? 'pending' : 'expired';
  const statuses = authorizations.map((id) => {
    const authorization = shelf.get('authorization', id);
    return authorization === undefined ? missing : authorizationStatus(authorization, nowMs);
  });
  if (statuses.every((status) => status === 'valid')) return 'ready';
  const isOpen = statuses.every((status) => status === 'valid' || status === 'pending');
  return isOpen ? 'pending' : 'invalid';
}

/** What came of a CSR: of one that the CA has refused, the reason. */
export function resultsOf(order: Record): readonly StatusText[] {
  if (storedStatus(order, 'status') !== 'invalid') return ['200'];
  const type = String(registerMember(order, 'error', 'type'));
  const status = registerMember(order, 'error', 'status');
  const result = `${status} ${type.slice(type.lastIndexOf(':') + 1)}`;
  // Said once: a client that repeats its request is shown the order.
  return status === 500 ? [result, '200'] : [result];
}
