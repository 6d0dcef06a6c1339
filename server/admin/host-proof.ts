// How the command line of this host shows that it may do everything: it can read the key of the CA.
// What it sends is a MAC over the very request, under a key derived from that one.
// Invariant: whoever gets hold of a proof can repeat that request for a short time, and nothing else.

import { createHmac, hash, timingSafeEqual } from 'node:crypto';

/** The label under which a CA key yields the key of the MAC. */
export const HOST_LABEL = 'commands of this host v1';
export const HOST_SCHEME = 'Akamu-Host';

/** Both clocks are the same one. */
const LIFETIME_MS = 60_000;

interface Said {
  readonly method: string;
  /** Path and query. */
  readonly target: string;
  readonly body: string | Uint8Array;
}

/** The value of an Authorization header. */
export function hostProof(key: Uint8Array, said: Said, nowMs: number): string {
  return `${HOST_SCHEME} ${nowMs}.${macOf(key, said, nowMs)}`;
}

export function isHostProof(key: Uint8Array, said: Said, header: string, nowMs: number): boolean {
  const [, time, mac] = /^Akamu-Host (\d{1,15})\.([A-Za-z0-9_-]{43})$/i.exec(header) ?? [];
  if (mac === undefined || Math.abs(nowMs - Number(time)) > LIFETIME_MS) return false;
  return timingSafeEqual(Buffer.from(mac), Buffer.from(macOf(key, said, Number(time))));
}

function macOf(key: Uint8Array, { method, target, body }: Said, nowMs: number): string {
  const text = [nowMs, method, target, hash('sha256', body, 'base64url')].join('\n');
  return createHmac('sha256', key).update(text).digest('base64url');
}
