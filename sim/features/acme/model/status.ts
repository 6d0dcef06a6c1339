// The reference model for the statuses that a record implies: of authorizations and challenges
// (RFC 8555 §7.1.6), recalls and account keys. The rules in model.ts apply.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import {
  CHALLENGE_TYPES,
  type OfferedType,
} from '../../../../core/features/acme/contract/validation.ts';
import { LOST_KEY } from '../../../../core/features/acme/records/journal-rules.ts';
import { AUTHORIZATION, CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import type { Recall } from '../../../../core/features/acme/records/recall.ts';

/** Unless it has ended otherwise, it expires at its own time or with the DNS record that proved it. */
export function authorizationStatus(record: StoredRecord, nowMs: number): string {
  const status = AUTHORIZATION.read(record, 'status');
  if (['invalid', 'deactivated', 'revoked'].includes(status)) return status;
  const { expiresMs } = AUTHORIZATION.read(record, 'made');
  const untilMs = AUTHORIZATION.read(record, 'validated')?.untilMs ?? Infinity;
  return nowMs < expiresMs && nowMs < untilMs ? status : 'expired';
}

export function challengeStatus(record: StoredRecord, type: OfferedType): string {
  const hasFailed = AUTHORIZATION.read(record, 'failed')?.includes(type);
  return hasFailed ? 'invalid' : (AUTHORIZATION.read(record, type) ?? 'pending');
}

export function isValidating(record: StoredRecord): boolean {
  return CHALLENGE_TYPES.some((type) => challengeStatus(record, type) === 'processing');
}

/** A certificate's recall, unless an operator has ended it. */
export function recallOf(certificate: StoredRecord): Recall | undefined {
  const recall = CERTIFICATE.read(certificate, 'recall');
  return recall?.isOver ? undefined : recall;
}

/** A restore has lost the account's latest key, and the journal has withdrawn the one before it. */
export function hasLostKey(account: StoredRecord): boolean {
  return registerMember(account, 'key', 'thumbprint') === LOST_KEY.thumbprint;
}
