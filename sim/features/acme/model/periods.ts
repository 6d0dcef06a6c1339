// The reference model for validity periods: of an order's certificate (RFC 8555 §7.4), and of the
// certificates of a STAR order (RFC 8739 §3.5).

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { orderSpec } from '../../../../core/features/acme/records/records.ts';
import type { CaPolicy } from '../../../../core/features/ca/policy.ts';
import { CLOCK_GRACE_MS } from '../../../../core/lib/time.ts';

export interface Period {
  readonly notBeforeMs?: number | undefined;
  readonly notAfterMs?: number | undefined;
}

/** The end is absent if the whole validity applies. */
export function periodOf(ca: CaPolicy, validityMs: number, requested: Period, nowMs: number) {
  const graceMs = backdatingOf(validityMs);
  const notBeforeMs = requested.notBeforeMs ?? Math.max(nowMs - graceMs, ca.validFromMs);
  const startMs = Math.min(requested.notBeforeMs ?? nowMs, nowMs);
  const limitMs = Math.min(startMs + validityMs + graceMs, ca.validUntilMs);
  const isShortened = notBeforeMs + validityMs > limitMs;
  const notAfterMs = requested.notAfterMs ?? (isShortened ? wholeSecond(limitMs) : undefined);
  return { notBeforeMs, notAfterMs };
}

/** A requested lifetime replaces the maximum if it needs less backdating. */
export function validityOf(maxMs: number, requested: Period, nowMs: number): number {
  if (requested.notBeforeMs !== undefined) return maxMs;
  const lifetimeMs = (requested.notAfterMs ?? Infinity) - wholeSecond(nowMs);
  return backdatingOf(lifetimeMs) < backdatingOf(maxMs) ? lifetimeMs : maxMs;
}

/** A certificate is backdated by a tenth of its validity, up to an hour. */
export function backdatingOf(validityMs: number = Infinity): number {
  return Math.min(CLOCK_GRACE_MS, wholeSecond(validityMs / 10));
}

/** The period of a STAR order's certificate with this index. */
export function renewalPeriod(order: StoredRecord, index: number) {
  const { autoRenewal, createdMs } = orderSpec(order);
  const { startMs = 0, endMs, lifetimeMs, adjustMs } = autoRenewal!;
  const dueMs = Math.max(startMs, wholeSecond(createdMs)) + index * lifetimeMs;
  const halfMs = Math.ceil(lifetimeMs / 2000) * 1000;
  const overlapMs = Math.min(Math.max(adjustMs, halfMs), lifetimeMs);
  return {
    notBeforeMs: Math.max(startMs, dueMs - (index === 0 ? backdatingOf(lifetimeMs) : overlapMs)),
    notAfterMs: Math.min(dueMs + lifetimeMs, endMs),
  };
}

function wholeSecond(ms: number): number {
  return Math.floor(ms / 1000) * 1000;
}
