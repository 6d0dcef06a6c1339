// The reference model for orders: their status (RFC 8555 §7.1.6) and the outcome of finalization.
// The rules in model.ts apply.

import { registerMember, storedStatus } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { orderSpec } from '../../../../core/features/acme/records/records.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { authorizationStatus } from './status.ts';
import type { ModelStore, StatusText } from './types.ts';

/** An order's status, derived from its own state and its authorizations (§7.1.6). */
export function statusOf(
  model: Pick<ModelStore, 'get'>,
  order: StoredRecord,
  nowMs: number,
): string {
  const stored = storedStatus(order, 'status');
  if (stored !== 'pending') return stored;
  const { expiresMs, createdMs, authorizations } = orderSpec(order);
  if (expiresMs <= nowMs) return 'invalid';
  // A missing authorization has not replicated yet, unless it is old enough to have been swept.
  const missing = createdMs + DAY_MS > nowMs ? 'pending' : 'expired';
  const statuses = authorizations.map((id) => {
    const authorization = model.get('authorization', id);
    return authorization === undefined ? missing : authorizationStatus(authorization, nowMs);
  });
  if (statuses.every((status) => status === 'valid')) return 'ready';
  const isOpen = statuses.every((status) => status === 'valid' || status === 'pending');
  return isOpen ? 'pending' : 'invalid';
}

/** The valid responses once a CSR was accepted: success, or the reason that issuance failed. */
export function resultsOf(order: StoredRecord): readonly StatusText[] {
  if (storedStatus(order, 'status') !== 'invalid') return ['200'];
  const type = String(registerMember(order, 'error', 'type'));
  const status = registerMember(order, 'error', 'status');
  const result = `${status} ${type.slice(type.lastIndexOf(':') + 1)}`;
  // A 500 is returned once; a client that retries gets the order.
  return status === 500 ? [result, '200'] : [result];
}
