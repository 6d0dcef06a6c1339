// The reference model for STAR (auto-renewal) orders, written from RFC 8739.
// The rules in model.ts apply.

import { storedStatus } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE, ORDER } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec, orderSpec } from '../../../../core/features/acme/records/records.ts';
import { fromBase64 } from '../../../../core/lib/bytes.ts';
import type { Json, JsonObject } from '../../../../core/lib/json.ts';
import { CLOCK_GRACE_MS, parseTime } from '../../../../core/lib/time.ts';
import type { RequestMetadata } from '../client/exchange-metadata.ts';
import { POLICY } from '../policy.ts';
import { readSerial } from '../serial-number.ts';
import type { ModelStore, StatusText } from './types.ts';

/** §3.1.1, §3.2: checks auto-renewal terms against the node's clock and the maximum validity. */
export function isRenewable(
  requested: Json | undefined,
  validityMs: number,
  nowMs: number,
): boolean {
  if (requested === undefined) return true;
  const { lifetime, ...times } = requested as JsonObject;
  const lifetimeMs = Number(lifetime) * 1000;
  const startMs = parseTime(String(times['start-date'])) ?? nowMs;
  const endMs = parseTime(String(times['end-date']));
  const { minLifetimeMs, maxDurationMs } = POLICY.autoRenewal!;
  // §3.3: the next certificate must be available halfway through the lifetime.
  const isLong = lifetimeMs * 1.5 > validityMs;
  if (endMs === undefined || lifetimeMs < minLifetimeMs || isLong) return false;
  if (Math.min(startMs + lifetimeMs, endMs) > nowMs + validityMs) return false;
  return endMs > Math.max(startMs, nowMs) && endMs <= startMs + maxDurationMs + CLOCK_GRACE_MS;
}

/** The outcome of fetching or canceling an order (§3.1.2). */
export function cancellation({ payload }: RequestMetadata, order: StoredRecord): StatusText {
  if (payload === undefined) return '200';
  if (orderSpec(order).autoRenewal === undefined) return '400 malformed';
  const isOpen =
    storedStatus(order, 'status') === 'valid' && ORDER.read(order, 'canceled') === undefined;
  return isOpen ? '200' : '400 autoRenewalCancellationInvalid';
}

/** Fetching a STAR certificate (§3.3, §3.4). `isGone`: the order's account is no longer valid. */
export function subscription(
  { account, nonce }: RequestMetadata,
  order: StoredRecord | undefined,
  isGone: boolean,
  nowMs: number,
): readonly StatusText[] {
  const spec = order && orderSpec(order);
  if (order === undefined || spec?.autoRenewal === undefined) return ['404 malformed'];
  const isClosed = !spec.autoRenewal.allowsGet && account !== spec.account;
  const isSigned = nonce !== undefined;
  if (isClosed && isSigned) return ['403 unauthorized'];
  if (ORDER.read(order, 'canceled') !== undefined) return ['403 autoRenewalCanceled'];
  if (spec.autoRenewal.endMs <= nowMs) return ['403 autoRenewalExpired'];
  if (isClosed) return ['405 malformed'];
  if (storedStatus(order, 'status') !== 'valid') return ['403 orderNotReady'];
  if (isGone) return ['403 autoRenewalCanceled'];
  // Renewal may have failed because of CAA, a compromised key or a name that is now forbidden.
  // A node that lacks the order's profile may also have taken the renewal over.
  return [
    ...(spec.profile === undefined ? [] : (['400 invalidProfile'] as const)),
    '200',
    '403 caa',
    '400 dns',
    '400 badCSR',
    '400 rejectedIdentifier',
    '403 rejectedIdentifier',
  ];
}

/**
 * §3.3: the certificate belongs to this order and is currently valid. The first one, or its
 * replacement, may start in the future if it came from a node whose clock is ahead.
 */
export function wrongCurrent(
  body: string,
  id: string,
  model: ModelStore,
  nowMs: number,
): string | undefined {
  const der = fromBase64(body.split('-----')[2]?.replaceAll('\n', '') ?? '');
  const record = model.get('certificate', (der && readSerial(der)) ?? '');
  if (!record || !CERTIFICATE.read(record, 'made')) return 'a certificate that does not exist';
  const { renewalOf, order, notBeforeMs, notAfterMs } = certificateSpec(record);
  if (renewalOf !== id) return 'a certificate of another order';
  if (storedStatus(record, 'status') === 'revoked') return 'a certificate that was revoked';
  const isFirst = order === id || order.startsWith(`${id}.0.`);
  if (notBeforeMs > nowMs && !isFirst) return 'a certificate that is not valid yet';
  return notAfterMs > nowMs ? undefined : 'an expired certificate';
}
