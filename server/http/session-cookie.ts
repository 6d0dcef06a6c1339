// The cookie in which a browser keeps the session of an operator.
// Invariant: scripts cannot read it, other web sites cannot have it sent, and where there is TLS it
// never travels without. Never here: what makes a session good (server/admin/session.ts).

import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { WebResponse } from '../../core/contract/effect.ts';
import { type Answer, rendered } from '../admin/answer.ts';
import { openSession, type Session, sealSession } from '../admin/session.ts';
import { isEncrypted } from './caller.ts';

const RULES = 'Path=/admin; HttpOnly; SameSite=Strict';

export class SessionCookie {
  readonly #key: () => Uint8Array;

  /** `key`: of the MAC, the same on every node. */
  constructor(key: () => Uint8Array) {
    this.#key = key;
  }

  read({ headers: { cookie } }: IncomingMessage): Session | undefined {
    if (cookie === undefined) return undefined;
    const key = this.#key();
    const name = `${nameOf(key)}=`;
    const found = cookie.split(/; */).find((each) => each.startsWith(name));
    return found === undefined ? undefined : openSession(key, found.slice(name.length));
  }

  /** The value of a Set-Cookie header. */
  write(message: IncomingMessage, session: Session): string {
    // A proxy on this host may speak TLS for us; its pages say so.
    const isSecure = isEncrypted(message) || message.headers.origin?.startsWith('https:') === true;
    const key = this.#key();
    const value = sealSession(key, session);
    return `${nameOf(key)}=${value}; ${RULES}${isSecure ? '; Secure' : ''}`;
  }

  /** The same, for a browser that is to forget it. */
  get none(): string {
    return `${nameOf(this.#key())}=; Max-Age=0; ${RULES}`;
  }
}

/** Browsers give the cookies of one port to all others of a host: each cluster has its own name. */
function nameOf(key: Uint8Array): string {
  return `akamu_${hash('sha256', key).slice(0, 8)}`;
}

export function withCookie(answer: Answer, cookie: string): WebResponse {
  const response = rendered(answer);
  return { ...response, headers: [...response.headers, ['Set-Cookie', cookie]] };
}
