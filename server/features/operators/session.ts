// An operator's browser session. It lives entirely in a cookie, under a MAC whose key every node
// derives from the cluster secret, so it works on any node and needs no storage or replication. Invariant:
// a cookie records its last use and is reissued when used, so an old copy times out by itself.
// Every request also checks that the operator is still active.

import { createHmac, hash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { OperatorProof } from '../../../core/features/operators/contract.ts';
import { MAX_SESSION_MS } from '../../../core/features/operators/last-login.ts';
import { CLOCK_GRACE_MS } from '../../../core/lib/time.ts';
import { isEncrypted } from '../../api/caller.ts';
import { readCookie } from '../../api/cookie.ts';

/** Scripts cannot read the cookie, and it is not sent cross-site. */
const RULES = 'Path=/admin; HttpOnly; SameSite=Strict';

export interface Session {
  readonly operator: string;
  /** Identifies the token that the operator logged in with, or their role from single sign-on. */
  readonly mark: string;
  /** Later than the operator's last logout, and so in the future if a clock was ahead then. */
  readonly sinceMs: number;
  readonly loginMs: number;
  readonly usedMs: number;
}

export interface SessionTimes {
  /** The idle time after which a session is locked, and after which it expires. */
  readonly lockMs: number;
  readonly ttlMs: number;
}

/** The cookie is reissued once this fraction of `lockMs` has passed. */
const RENEWAL = 0.1;
const MAX_LENGTH = 512;

export function sealSession(key: Uint8Array, session: Session): string {
  const { operator, mark, sinceMs, usedMs, loginMs } = session;
  const text = [operator, mark, sinceMs, usedMs, loginMs].join('.');
  return `${text}.${macOf(key, text)}`;
}

/** Parses a session cookie. Undefined unless a node of this cluster issued it. */
export function openSession(key: Uint8Array, sealed: string): Session | undefined {
  const end = sealed.lastIndexOf('.');
  if (end < 0 || sealed.length > MAX_LENGTH) return undefined;
  const text = sealed.slice(0, end);
  const [mac, own] = [sealed.slice(end + 1), macOf(key, text)].map((each) => Buffer.from(each));
  if (mac!.length !== own!.length || !timingSafeEqual(mac!, own!)) return undefined;
  const [operator = '', mark = '', since, used, login] = text.split('.');
  return { operator, mark, sinceMs: Number(since), usedMs: Number(used), loginMs: Number(login) };
}

export function proofOf({ operator, mark, sinceMs }: Session): OperatorProof {
  return { kind: 'session', operator, mark, sinceMs };
}

/** `aged`: valid, but due to be reissued. `locked`: needs the token again. `over`: expired. */
export function stateOf(
  { loginMs, usedMs }: Session,
  { lockMs, ttlMs }: SessionTimes,
  nowMs: number,
): 'good' | 'aged' | 'locked' | 'over' {
  const idleMs = nowMs - usedMs;
  // A cookie from a clock that was ahead would not time out until that time comes.
  if (idleMs < -CLOCK_GRACE_MS) return 'over';
  if (idleMs >= ttlMs || nowMs - loginMs >= MAX_SESSION_MS) return 'over';
  if (idleMs >= lockMs) return 'locked';
  return idleMs >= lockMs * RENEWAL ? 'aged' : 'good';
}

function macOf(key: Uint8Array, text: string): string {
  return createHmac('sha256', key).update(text).digest('base64url');
}

export class SessionCookie {
  readonly #key: () => Uint8Array;

  /** `key` returns the MAC key, which is the same on every node. */
  constructor(key: () => Uint8Array) {
    this.#key = key;
  }

  read({ headers: { cookie } }: IncomingMessage): Session | undefined {
    if (cookie === undefined) return undefined;
    const key = this.#key();
    const text = readCookie(cookie, nameOf(key));
    return text === undefined ? undefined : openSession(key, text);
  }

  /** The value of a Set-Cookie header. */
  write(message: IncomingMessage, session: Session, origin: string | undefined): string {
    // A local proxy may terminate TLS for us; the browser's origin shows that.
    const isSecure = isEncrypted(message) || origin?.startsWith('https:') === true;
    const key = this.#key();
    const value = sealSession(key, session);
    return `${nameOf(key)}=${value}; ${RULES}${isSecure ? '; Secure' : ''}`;
  }

  /** A Set-Cookie value that deletes the cookie. */
  get none(): string {
    return `${nameOf(this.#key())}=; Max-Age=0; ${RULES}`;
  }
}

/** Browsers share cookies across the ports of a host, so each cluster uses its own name. */
function nameOf(key: Uint8Array): string {
  return `akamu_${hash('sha256', key).slice(0, 8)}`;
}
