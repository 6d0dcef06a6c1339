// Counts ACME validations and certificates.

import type { AcmeEventKind } from '../../../core/features/acme/events.ts';
import { AUTHORIZATION } from '../../../core/features/acme/records/kinds.ts';
import type { Effect, Input } from '../../../core/modules.ts';
import type { Metrics } from '../../../io/metrics.ts';

/** These challenges need no outbound validation, so there is no attempt to count. */
const VALIDATIONS: { readonly [event in AcmeEventKind]?: [type: string, outcome: string] } = {
  'attestation-accepted': ['device-attest-01', 'valid'],
  'attestation-rejected': ['device-attest-01', 'invalid'],
  'mail-reply-accepted': ['email-reply-00', 'valid'],
  'mail-reply-rejected': ['email-reply-00', 'invalid'],
};

/** `cause` is the input that led to the effect. */
export function countAcmeEffect(metrics: Metrics, effect: Effect, cause: Input | undefined): void {
  const count = (type: string, outcome: string | undefined): void => {
    if (outcome !== undefined) metrics.increment('akamu_validations_total', { type, outcome });
  };
  if (cause?.kind === 'validated') count(cause.attempt.type, outcomeOf(effect));
  if (effect.kind !== 'log' || effect.event === undefined) return;
  // Counted from events, because records also change later and arrive from other nodes.
  const event = effect.event as AcmeEventKind;
  if (VALIDATIONS[event]) count(...VALIDATIONS[event]);
  if (event === 'certificate-revoked') metrics.increment('akamu_certificates_revoked_total');
  if (event === 'certificate-issued' || event === 'certificate-issued-manually')
    metrics.increment('akamu_certificates_issued_total');
}

function outcomeOf(effect: Effect): 'valid' | 'invalid' | 'retry' | undefined {
  if (effect.kind !== 'persist') return effect.kind === 'validate' ? 'retry' : undefined;
  const record = effect.records.find(({ kind }) => kind === AUTHORIZATION.name);
  const status = record && AUTHORIZATION.read(record, 'status');
  return status === 'valid' || status === 'invalid' ? status : undefined;
}
