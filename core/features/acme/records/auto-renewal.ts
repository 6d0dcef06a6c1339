// The validity periods of a STAR order's certificates (RFC 8739).
// Invariant: they depend only on the order, so all nodes issue the same certificates.

import type { Draft } from '../../../crdt/record.ts';
import { backdatingMs } from '../../../lib/time.ts';
import { type OrderSpec, orderSpec } from './records.ts';

export type AutoRenewal = NonNullable<OrderSpec['autoRenewal']>;

export interface Term {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** The overlap between certificates (§3.5): at least half of their lifetime (§3.3). */
export function overlapMs({ lifetimeMs, adjustMs }: AutoRenewal): number {
  const half = Math.ceil(lifetimeMs / 2000) * 1000;
  return Math.min(Math.max(adjustMs, half), lifetimeMs);
}

/** The period of one of the certificates, counted from 0 (§3.5). */
export function termOf(order: Draft, index: number): Term {
  const renewal = orderSpec(order).autoRenewal!;
  const { startMs = 0, endMs, lifetimeMs } = renewal;
  const dueMs = firstMsOf(order) + index * lifetimeMs;
  const earlierMs = index === 0 ? backdatingMs(lifetimeMs) : overlapMs(renewal);
  return {
    notBeforeMs: Math.max(startMs, dueMs - earlierMs),
    notAfterMs: Math.min(dueMs + lifetimeMs, endMs),
  };
}

/** The index of the current certificate: the last one whose validity has begun. */
export function indexAt(order: Draft, nowMs: number): number {
  const renewal = orderSpec(order).autoRenewal!;
  const { endMs, lifetimeMs } = renewal;
  const firstMs = firstMsOf(order);
  const begun = Math.floor((nowMs + overlapMs(renewal) - firstMs) / lifetimeMs);
  const last = Math.ceil((endMs - firstMs) / lifetimeMs) - 1;
  return Math.max(0, Math.min(begun, last));
}

/**
 * When the first certificate is due: at the order's creation or its start date, whichever is later.
 * The time of finalization would not do: it can differ between the sides of a partition.
 */
function firstMsOf(order: Draft): number {
  const { autoRenewal, createdMs } = orderSpec(order);
  return Math.max(autoRenewal!.startMs ?? 0, Math.floor(createdMs / 1000) * 1000);
}
