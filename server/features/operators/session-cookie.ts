// The cookie that holds an operator's browser session. Invariant: scripts cannot read it, it is not
// sent cross-site, and once set over TLS it is only sent over TLS. Never here: session validity
// (server/features/operators/session.ts).

import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isEncrypted } from '../../api/caller.ts';
import { readCookie } from '../../api/cookie.ts';
import { openSession, type Session, sealSession } from './session.ts';

const RULES = 'Path=/admin; HttpOnly; SameSite=Strict';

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
