// The session keys that this node issues to its peers for the fast channel, and when they expire.
// A request proves that it was sealed after its key was created. So the lifetime of a key limits
// how long the network can hold back a request, and no two clocks are compared.

import type { Now } from '../lib/time.ts';

/** For this long, sealed messages to a peer carry the same key. */
const ISSUE_MS = 60_000;
export const KEY_LIFETIME_MS = 300_000;
/** How long a key stays valid after the peer has replaced the KEM key that delivered it. */
const FORMER_KEY_MS = 60_000;
/** Keys kept per peer, which may rotate its KEM key several times between calls. */
const MAX_KEYS = 16;

export interface SessionKey {
  readonly secret: string;
  readonly created: Now;
  /** The peer's KEM key, under which this key is delivered. */
  readonly kem: string | undefined;
  lifetimeMs: number;
}

export class SessionKeys {
  /** By peer, newest first. */
  readonly #keys = new Map<string, readonly SessionKey[]>();
  #kemKeys: ReadonlyMap<string, string> = new Map();
  readonly #newKey: () => string;

  constructor(newKey: () => string) {
    this.#newKey = newKey;
  }

  /** The key to put into a sealed message to `peer`. */
  issue(peer: string, now: Now): string {
    const keys = this.valid(peer, now);
    const newest = keys[0];
    const kem = this.#kemKeys.get(peer);
    if (newest && newest.kem === kem && ageMs(newest, now) < ISSUE_MS) return newest.secret;
    const secret = this.#newKey();
    const key = { secret, created: now, kem, lifetimeMs: KEY_LIFETIME_MS };
    this.#keys.set(peer, [key, ...keys].slice(0, MAX_KEYS));
    return secret;
  }

  /** The keys that `peer` may use now, newest first. */
  valid(peer: string, now: Now): readonly SessionKey[] {
    return (this.#keys.get(peer) ?? []).filter((key) => ageMs(key, now) < key.lifetimeMs);
  }

  /** The peer has used this key, so it no longer needs those for its earlier KEM keys. */
  used(peer: string, secret: string): void {
    const keys = this.#keys.get(peer)!;
    const at = keys.findIndex((key) => key.secret === secret);
    const firstFormer = keys.findIndex(({ kem }, index) => index > at && kem !== keys[at]!.kem);
    if (firstFormer >= 0) this.#keys.set(peer, keys.slice(0, firstFormer));
  }

  revoke(peer: string): void {
    this.#keys.delete(peer);
  }

  /** Replaces the members and their KEM keys. */
  members(kemKeys: ReadonlyMap<string, string>, now: Now): void {
    this.#kemKeys = kemKeys;
    for (const [peer, keys] of this.#keys) {
      if (!kemKeys.has(peer)) this.#keys.delete(peer);
      for (const key of keys) {
        if (key.kem === kemKeys.get(peer)) continue;
        key.lifetimeMs = Math.min(key.lifetimeMs, ageMs(key, now) + FORMER_KEY_MS);
      }
    }
  }
}

/**
 * The wall clock can only shorten a key's life, which costs one sealed sync. It is consulted
 * because the monotonic clock stops while a machine is suspended.
 */
function ageMs({ created }: SessionKey, now: Now): number {
  return Math.max(now.monoMs - created.monoMs, now.wallMs - created.wallMs);
}
