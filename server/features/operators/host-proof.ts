// Authenticates the CLI on this host. It gets full access by proving that it can read the cluster
// secret: it sends a MAC over the request, under a key derived from that. Invariant: a stolen proof
// can only replay that same request, and only for a short time.

import { createHmac, hash, timingSafeEqual } from 'node:crypto';

export const HOST_SCHEME = 'Akamu-Host';

/** No allowance for skew: client and server share a clock. */
const LIFETIME_MS = 60_000;

interface RequestParts {
  readonly method: string;
  /** Path and query. */
  readonly target: string;
  readonly body: string | Uint8Array;
}

/** The value of an Authorization header. */
export function hostProof(key: Uint8Array, request: RequestParts, nowMs: number): string {
  return `${HOST_SCHEME} ${nowMs}.${macOf(key, request, nowMs)}`;
}

export function isHostProof(
  key: Uint8Array,
  request: RequestParts,
  header: string,
  nowMs: number,
): boolean {
  const [, time, mac] = /^Akamu-Host (\d{1,15})\.([A-Za-z0-9_-]{43})$/i.exec(header) ?? [];
  if (mac === undefined || Math.abs(nowMs - Number(time)) > LIFETIME_MS) return false;
  return timingSafeEqual(Buffer.from(mac), Buffer.from(macOf(key, request, Number(time))));
}

function macOf(key: Uint8Array, { method, target, body }: RequestParts, nowMs: number): string {
  const text = [nowMs, method, target, hash('sha256', body, 'base64url')].join('\n');
  return createHmac('sha256', key).update(text).digest('base64url');
}
