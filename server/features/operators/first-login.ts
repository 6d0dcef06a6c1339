// The one-time login link that a new server prints, for creating the first administrator in a
// browser. Invariant: it works once, for an hour, in the process that printed it, and only while
// there is no operator (the core enforces that).

import { hash, randomBytes } from 'node:crypto';

const LIFETIME_MS = 3_600_000;

export class FirstLogin {
  #hash: string | undefined;
  #untilMs = 0;

  /** Returns the secret for a new link, and invalidates the previous one. */
  open(nowMs: number): string {
    const secret = randomBytes(24).toString('base64url');
    this.#hash = hash('sha256', secret, 'base64url');
    this.#untilMs = nowMs + LIFETIME_MS;
    return secret;
  }

  isGood(secret: string, nowMs: number): boolean {
    return nowMs < this.#untilMs && hash('sha256', secret, 'base64url') === this.#hash;
  }

  close(): void {
    this.#hash = undefined;
  }
}
