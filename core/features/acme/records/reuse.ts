// An in-memory index of valid authorizations by account and name (RFC 8555 §7.1.4), so that an
// order for a new name needs no database read. When it is full, the oldest names move to a Bloom
// filter, at a few bits each instead of about 300 bytes. Callers must still check the record.
// Granted authorizations are never reused, so they do not count.
// Invariant: if a name is not found and `mayHaveMore` is false, it has no valid authorization, even
// if the wall clock has gone back.

import type { Draft } from '../../../crdt/record.ts';
import { BloomFilter } from '../../../lib/bloom-filter.ts';
import { authorizationEndMs, authorizationSpec, authorizationStatus, nameKey } from './records.ts';

interface IndexEntry {
  readonly id: string;
  readonly expiresMs: number;
}

export class ReusableAuthorizations {
  readonly #limit: number;
  /** The valid authorizations for each name, sorted by expiry. */
  readonly #byName = new Map<string, readonly IndexEntry[]>();
  #size = 0;
  #isLoaded = false;
  /** Evicted names, which may have valid authorizations until `#droppedUntilMs`. */
  readonly #dropped: BloomFilter;
  #droppedUntilMs = 0;
  /**
   * The latest wall-clock time at which expired authorizations were skipped or evicted. If the clock
   * goes back they are valid again, so the index is incomplete for any earlier time.
   */
  #prunedAtMs = 0;

  /** At most `limit` authorizations, and a filter of `filterBits` for names beyond them. */
  constructor(limit: number, filterBits: number) {
    this.#limit = limit;
    this.#dropped = new BloomFilter(filterBits);
  }

  /** Whether the database may hold a valid authorization for this name that is not found here. */
  mayHaveMore(account: string, name: string, nowMs: number): boolean {
    if (!this.#isLoaded || nowMs < this.#prunedAtMs) return true;
    return nowMs < this.#droppedUntilMs && this.#dropped.mayHold(keyOf(account, name));
  }

  /** Call once every stored authorization that was valid at `asOfMs` has been passed to `write`. */
  markLoaded(asOfMs: number): void {
    this.#isLoaded = true;
    this.#prunedAtMs = Math.max(this.#prunedAtMs, asOfMs);
  }

  find(account: string, name: string): string | undefined {
    return this.#byName.get(keyOf(account, name))?.at(-1)?.id;
  }

  /** Indexes an authorization that was just written or read. */
  write(authorization: Draft, nowMs: number): void {
    this.#prunedAtMs = Math.max(this.#prunedAtMs, nowMs);
    const { account, grantedBy } = authorizationSpec(authorization);
    if (grantedBy !== undefined) return;
    const expiresMs = authorizationEndMs(authorization);
    const key = keyOf(account, nameKey(authorization));
    const before = this.#byName.get(key) ?? [];
    const others = before.filter((entry) => {
      return entry.id !== authorization.id && entry.expiresMs > nowMs;
    });
    const isValid = authorizationStatus(authorization, nowMs) === 'valid';
    const entries = isValid ? [...others, { id: authorization.id, expiresMs }] : others;
    entries.sort((a, b) => a.expiresMs - b.expiresMs);
    this.#byName.delete(key);
    if (entries.length > 0) this.#byName.set(key, entries);
    this.#size += entries.length - before.length;
    if (this.#size > this.#limit) this.#dropOldest(nowMs);
  }

  /** Indexes an authorization from a bulk merge. New names go to the filter and evict nothing. */
  pass(authorization: Draft, nowMs: number): void {
    this.#prunedAtMs = Math.max(this.#prunedAtMs, nowMs);
    const { account } = authorizationSpec(authorization);
    const expiresMs = authorizationEndMs(authorization);
    const key = keyOf(account, nameKey(authorization));
    if (this.#byName.has(key)) this.write(authorization, nowMs);
    else if (authorizationStatus(authorization, nowMs) === 'valid') {
      this.#drop(key, expiresMs, nowMs);
    }
  }

  #dropOldest(nowMs: number): void {
    const [oldest] = this.#byName;
    if (oldest === undefined) return;
    const [key, entries] = oldest;
    this.#byName.delete(key);
    this.#size -= entries.length;
    this.#drop(key, entries.at(-1)!.expiresMs, nowMs);
  }

  #drop(key: string, expiresMs: number, nowMs: number): void {
    if (nowMs >= this.#droppedUntilMs) this.#dropped.clear();
    this.#dropped.add(key);
    this.#droppedUntilMs = Math.max(this.#droppedUntilMs, expiresMs);
  }
}

function keyOf(account: string, name: string): string {
  return `${account} ${name}`;
}
