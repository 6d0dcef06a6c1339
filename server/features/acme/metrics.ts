// Counts ACME validations and certificates.

import type { AttemptedType } from '../../../core/features/acme/contract/validation.ts';
import type { AcmeEventKind } from '../../../core/features/acme/events.ts';
import { AUTHORIZATION } from '../../../core/features/acme/records/kinds.ts';
import type { Effect, Input } from '../../../core/modules.ts';
import type { Metrics } from '../../../io/metrics.ts';

/** `cause` is the input that led to the effect. */
export function countAcmeEffect(metrics: Metrics, effect: Effect, cause: Input | undefined): void {
  if (cause?.kind === 'validated') countAttempt(metrics, cause.attempt.type, effect);
  if (effect.kind === 'log' && effect.event !== undefined)
    countEvent(metrics, effect.event as AcmeEventKind);
}

/** Counts the outcome of a validation attempt: valid, invalid or retry. */
function countAttempt(metrics: Metrics, type: AttemptedType, effect: Effect): void {
  const count = (outcome: string): void =>
    metrics.increment('akamu_validations_total', { type, outcome });
  if (effect.kind === 'validate') count('retry');
  if (effect.kind !== 'persist') return;
  const record = effect.records.find(({ kind }) => kind === AUTHORIZATION.name);
  const status = record && AUTHORIZATION.read(record, 'status');
  if (status === 'valid' || status === 'invalid') count(status);
}

/** Counted from events, because records also change later and arrive from other nodes. */
function countEvent(metrics: Metrics, event: AcmeEventKind): void {
  const validation = (type: string, outcome: string): void => {
    metrics.increment('akamu_validations_total', { type, outcome });
  };
  switch (event) {
    case 'certificate-issued':
    case 'certificate-issued-manually':
      metrics.increment('akamu_certificates_issued_total');
      return;
    case 'certificate-revoked':
      metrics.increment('akamu_certificates_revoked_total');
      return;
    // These challenges need no outbound validation, so there is no attempt to count.
    case 'attestation-accepted':
    case 'attestation-rejected':
      validation('device-attest-01', event === 'attestation-accepted' ? 'valid' : 'invalid');
      return;
    case 'mail-reply-accepted':
    case 'mail-reply-rejected':
      validation('email-reply-00', event === 'mail-reply-accepted' ? 'valid' : 'invalid');
      return;
  }
}
