// The reference model for the statuses that a record implies: of authorizations and challenges
// (RFC 8555 §7.1.6), recalls and EAB keys. The rules in model.ts apply.

import { registerMember } from '../../../../core/crdt/fields.ts';
import { MAX_SET_MEMBERS } from '../../../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import {
  CHALLENGE_TYPES,
  type OfferedType,
} from '../../../../core/features/acme/contract/validation.ts';
import { LOST_KEY } from '../../../../core/features/acme/records/journal-rules.ts';
import { AUTHORIZATION, CERTIFICATE, EAB } from '../../../../core/features/acme/records/kinds.ts';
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

/**
 * Whether config files disable an EAB key. Every node that has listed it must have exactly one latest
 * entry, all with the same secret. An entry is `NODE:COUNT:FINGERPRINT`, and a full set may lack some.
 */
export function isDelisted(key: StoredRecord): boolean {
  const entries = (EAB.read(key, 'listed') ?? []).map((entry) => entry.split(':'));
  const latest = entries.filter(([node, count]) => {
    return !entries.some((other) => other[0] === node && Number(other[1]) > Number(count));
  });
  const secrets = new Set(latest.map(([, , fingerprint]) => fingerprint));
  return secrets.size > 1 || secrets.has('') || entries.length >= MAX_SET_MEMBERS;
}

/** A restore has lost the account's latest key, and the journal has withdrawn the one before it. */
export function hasLostKey(account: StoredRecord): boolean {
  return registerMember(account, 'key', 'thumbprint') === LOST_KEY.thumbprint;
}
