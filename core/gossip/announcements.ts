// What each node announces in its `node` record: the protocol version that it speaks, and the
// fingerprints of its shared settings. Earlier releases store and forward the field unread.
// Invariant: an announcement that is no longer true gets corrected. A node rewrites its own after
// an upgrade, a reload or a restore. A downgraded node cannot, so the first peer that gets a message
// from it does.
// Never here: what follows from announcements (gates.ts, settings-drift.ts).

import { sameJson } from '../crdt/canonical.ts';
import { LATTICES, last, valueOf } from '../crdt/lattice.ts';
import type { Record } from '../crdt/record.ts';
import { dictionary, matching } from '../crdt/shape.ts';
import { isJsonObject, type Json } from '../lib/json.ts';
import type { Fingerprints, Store } from './contract.ts';
import type { Effects } from './effects.ts';
import { protocolIn } from './protocol.ts';

export type Announcement = {
  readonly protocol: number;
  readonly settings: Fingerprints;
};

const UNANNOUNCED: Announcement = { protocol: 0, settings: {} };
const isFingerprints = dictionary(matching(/^[!-~]{1,64}$/));

export class Announcements {
  readonly #self: string;
  readonly #intervalMs: number;
  readonly #recorded = new Map<string, Announcement>();
  #own: Announcement;
  /** Our record may differ from `#own`. */
  #isStale = false;
  #nextCorrectionMonoMs = 0;
  #revision = 0;

  constructor(self: string, protocol: number, intervalMs: number) {
    this.#self = self;
    this.#own = { protocol, settings: {} };
    this.#intervalMs = intervalMs;
  }

  /** What this node announces, whether or not its record says so yet. */
  get own(): Announcement {
    return this.#own;
  }

  /** Grows whenever an announcement may have changed. */
  get revision(): number {
    return this.#revision;
  }

  of(node: string): Announcement {
    return node === this.#self ? this.#own : (this.#recorded.get(node) ?? UNANNOUNCED);
  }

  /** Applies the current version of a `node` record. */
  observe({ id, fields }: Record): void {
    const announcement = readAnnouncement(fields['announcement']);
    this.#revision++;
    if (id === this.#self) this.#isStale = !sameJson(announcement, this.#own);
    else if (fields['status'] === 'removed') this.#recorded.delete(id);
    else this.#recorded.set(id, announcement);
  }

  configure(settings: Fingerprints): void {
    if (sameJson(settings, this.#own.settings)) return;
    this.#own = { ...this.#own, settings };
    this.#revision++;
    this.#isStale = true;
    this.#nextCorrectionMonoMs = 0;
  }

  /**
   * Whether to `publish` now. Two copies of one node would overwrite each other without end, so
   * corrections are a round apart.
   */
  takeDue(monoMs: number): boolean {
    if (!this.#isStale || monoMs < this.#nextCorrectionMonoMs) return false;
    this.#isStale = false;
    this.#nextCorrectionMonoMs = monoMs + this.#intervalMs;
    return true;
  }

  /** Writes this node's announcement, if its record has another. */
  publish(store: Store, out: Effects): void {
    this.#write(store, out, this.#self, this.#own);
  }

  /** Whether a message in this version shows that its sender has been downgraded. */
  isDowngrade(peer: string, protocol: number | undefined): protocol is number {
    return this.#own.protocol > 0 && protocol !== undefined && protocol < this.of(peer).protocol;
  }

  /** Withdraws a peer's announcement. If the message was only late, the peer will repeat it. */
  retract(store: Store, out: Effects, peer: string, protocol: number): void {
    if (!this.isDowngrade(peer, protocol)) return;
    if (!this.#write(store, out, peer, { protocol, settings: {} })) return;
    out.log('warn', 'peer speaks an older protocol than it announced', { peer, protocol });
  }

  #write(store: Store, out: Effects, id: string, announcement: Announcement): boolean {
    const { announcement: before, status } = store.stored({ kind: 'node', id })?.fields ?? {};
    if (this.#own.protocol === 0 || status === 'removed') return false;
    if (sameJson(readAnnouncement(before), announcement)) return false;
    const replaced = LATTICES.last.validate(before) ? before : undefined;
    const register = last(replaced, store.timestamp(), announcement);
    // A Byzantine peer can store a value that no write exceeds.
    if (before !== undefined && LATTICES.opaque.leq(register, before)) return false;
    out.push({ kind: 'write', record: { kind: 'node', id, fields: { announcement: register } } });
    return true;
  }
}

/** Earlier releases forward any value, so a malformed one is ignored and not rejected. */
export function readAnnouncement(stored: Json | undefined): Announcement {
  const value = valueOf(stored);
  if (!isJsonObject(value)) return UNANNOUNCED;
  const { settings } = value;
  return { protocol: protocolIn(value), settings: isFingerprints(settings) ? settings : {} };
}
