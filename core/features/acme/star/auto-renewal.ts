// STAR orders (RFC 8739) as clients see them: the directory metadata and `auto-renewal`. See
// star-certificate.ts for their certificates and core/features/acme/records/auto-renewal.ts for their schedule.
// Invariant: an order is accepted only if the CA, as configured now, can honor it.

import { first } from '../../../crdt/lattice.ts';
import type { Draft } from '../../../crdt/record.ts';
import { isJsonObject, type JsonObject } from '../../../lib/json.ts';
import { CLOCK_GRACE_MS, formatDuration, formatTime } from '../../../lib/time.ts';
import type { CaPolicy } from '../../ca/policy.ts';
import { MTC_PROFILE } from '../../issuance-log/contract.ts';
import type { Transaction } from '../app.ts';
import { wholeSecond } from '../orders/period.ts';
import type { Policy } from '../policy.ts';
import { type AutoRenewal, overlapMs } from '../records/auto-renewal.ts';
import { ORDER } from '../records/kinds.ts';
import { certificateSpec, orderSpec } from '../records/records.ts';
import { optionalBoolean, optionalMember, optionalTime } from '../web/payload-members.ts';
import { malformed } from '../web/problem.ts';

/** The directory metadata (§3.2); undefined if auto-renewal is disabled. */
export function offeredRenewal({ autoRenewal }: Policy): JsonObject | undefined {
  return (
    autoRenewal && {
      'min-lifetime': autoRenewal.minLifetimeMs / 1000,
      'max-duration': autoRenewal.maxDurationMs / 1000,
      'allow-certificate-get': true,
    }
  );
}

/** Parses `auto-renewal` (§3.1.1); undefined if it is absent or disabled. Throws malformed. */
export function readAutoRenewal(
  { autoRenewal: offer }: Policy,
  ca: CaPolicy,
  payload: JsonObject,
  nowMs: number,
): AutoRenewal | undefined {
  const requested = optionalMember(payload, 'auto-renewal');
  if (offer === undefined || requested === undefined) return undefined;
  if (!isJsonObject(requested)) throw malformed('"auto-renewal" must be an object');
  for (const name of ['notBefore', 'notAfter']) {
    if (optionalMember(payload, name) === undefined) continue;
    throw malformed(`an order with "auto-renewal" must not include "${name}"`);
  }
  if (payload['profile'] === MTC_PROFILE) {
    throw malformed(`the profile "${MTC_PROFILE}" does not support auto-renewal`);
  }
  const startMs = wholeSecond(optionalTime(requested, 'start-date'));
  const endMs = wholeSecond(optionalTime(requested, 'end-date'));
  if (endMs === undefined) throw malformed('"auto-renewal" requires an "end-date"');
  const lifetimeMs = milliseconds(requested, 'lifetime');
  if (lifetimeMs < offer.minLifetimeMs) {
    throw malformed(`"lifetime" must be at least ${offer.minLifetimeMs / 1000} seconds`);
  }
  const renewal = {
    ...(startMs !== undefined && { startMs }),
    endMs,
    lifetimeMs,
    adjustMs: milliseconds(requested, 'lifetime-adjust'),
    ...(optionalBoolean(requested, 'allow-certificate-get') && { allowsGet: true }),
  };
  requirePossible(renewal, offer.maxDurationMs, ca, nowMs);
  return renewal;
}

function requirePossible(
  renewal: AutoRenewal,
  maxDurationMs: number,
  { validityMs, validUntilMs }: CaPolicy,
  nowMs: number,
): void {
  const { startMs = nowMs, endMs, lifetimeMs } = renewal;
  if (endMs <= Math.max(startMs, nowMs)) {
    throw malformed('"end-date" must be after "start-date" and in the future');
  }
  if (endMs - startMs > maxDurationMs + CLOCK_GRACE_MS) {
    throw malformed(`"end-date" is more than ${maxDurationMs / 1000} seconds after the start`);
  }
  if (lifetimeMs + overlapMs(renewal) > validityMs) {
    const maxText = formatDuration(validityMs);
    throw malformed(
      `"lifetime" plus the overlap between certificates exceeds the maximum validity of ${maxText}`,
    );
  }
  // The first certificate is issued at once, however late it starts.
  const firstEndMs = Math.min(Math.max(startMs, nowMs) + lifetimeMs, endMs);
  if (firstEndMs - nowMs > validityMs) {
    throw malformed(
      `"start-date" is too far in the future; the first certificate must expire within ${formatDuration(validityMs)}`,
    );
  }
  if (firstEndMs > validUntilMs) {
    throw malformed(
      `the CA certificate expires at ${formatTime(validUntilMs)}, ` +
        'before the first certificate would',
    );
  }
}

/** The extra members of a STAR order; undefined for other orders. */
export function renewalBody(order: Draft, url: string): JsonObject | undefined {
  const { autoRenewal } = orderSpec(order);
  if (autoRenewal === undefined) return undefined;
  const { startMs, endMs, lifetimeMs, adjustMs, allowsGet } = autoRenewal;
  const canceledMs = canceledMsOf(order);
  return {
    ...(canceledMs !== undefined && { status: 'canceled', expires: formatTime(canceledMs) }),
    'auto-renewal': {
      ...(startMs !== undefined && { 'start-date': formatTime(startMs) }),
      'end-date': formatTime(endMs),
      lifetime: lifetimeMs / 1000,
      ...(adjustMs > 0 && { 'lifetime-adjust': adjustMs / 1000 }),
      ...(allowsGet && { 'allow-certificate-get': true }),
    },
    ...(ORDER.read(order, 'status') === 'valid' && { 'star-certificate': `${url}/certificate` }),
  };
}

/** When an order was canceled, by its account or by an operator who revoked a certificate of it. */
export function canceledMsOf(order: Pick<Draft, 'fields'>): number | undefined {
  return ORDER.read(order, 'canceled')?.atMs;
}

/** Cancels an order: no more of its certificates are issued or served. */
export function cancel(tx: Transaction, { id }: Draft): void {
  tx.put(ORDER, id, { canceled: first(tx.timestamp(), { atMs: tx.now.wallMs }) });
}

/** Cancels the STAR order, if any, of a certificate that an operator has revoked. */
export function cancelWith(tx: Transaction, certificate: Draft): void {
  const { renewalOf } = certificateSpec(certificate);
  const order = renewalOf === undefined ? undefined : tx.get('order', renewalOf);
  if (order !== undefined && canceledMsOf(order) === undefined) cancel(tx, order);
}

/** Converts a member in whole seconds to milliseconds; 0 if it is absent. */
function milliseconds(requested: JsonObject, name: string): number {
  const seconds = optionalMember(requested, name) ?? 0;
  if (Number.isSafeInteger(seconds) && (seconds as number) >= 0 && (seconds as number) < 2 ** 32) {
    return (seconds as number) * 1000;
  }
  throw malformed(`"${name}" must be a number of seconds`);
}
