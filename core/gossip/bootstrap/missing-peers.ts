// The peers that a new node began to serve without, although they may hold the cluster's data. It
// announces their URLs in its `node` record, so they survive a restart, and count on every node.
// Invariant: a URL stays until this node has synced with the peer there, or no longer waits for it.

import { registerValue, UNKNOWN_BOUNDS } from '../../crdt/lattice.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import { isNodeUrl, NODE } from '../members/descriptor.ts';

/** Characters in the announced list. The rest of the field's limit is for its register. */
const MAX_LENGTH = UNKNOWN_BOUNDS.size - 500;

export class MissingPeers {
  readonly #self: string;
  #own: readonly string[] = [];
  /** By the other node that has announced them. */
  readonly #reported = new Map<string, readonly string[]>();
  #isChanged = false;

  constructor(self: string) {
    this.#self = self;
  }

  get announced(): readonly string[] {
    return this.#own;
  }

  get isEmpty(): boolean {
    return this.announced.length === 0 && this.#reported.size === 0;
  }

  /** The URLs that this node or one of these members has announced. */
  of(members: readonly string[]): readonly string[] {
    const reported = members.flatMap((member) => this.#reported.get(member) ?? []);
    return [...new Set([...this.announced, ...reported])];
  }

  /**
   * Applies the current version of a `node` record. After a disk loss or a restore, a peer may return
   * URLs that this node announced earlier. It takes them back, because no other node withdraws them.
   */
  observe(record: StoredRecord): void {
    const urls = readMissingPeers(record);
    if (record.id === this.#self) this.#own = [...new Set([...this.announced, ...urls])];
    else if (urls.length > 0) this.#reported.set(record.id, urls);
    else this.#reported.delete(record.id);
  }

  /** Replaces this node's URLs, with as many as fit into a record. */
  set(urls: readonly string[]): void {
    let length = 0;
    const fitting = urls.filter((url) => {
      length += JSON.stringify([url]).length;
      return length <= MAX_LENGTH;
    });
    this.#isChanged ||= fitting.join() !== this.announced.join();
    this.#own = fitting;
  }

  /** Returns true once after this node's URLs have changed. */
  takeChange(): boolean {
    const was = this.#isChanged;
    this.#isChanged = false;
    return was;
  }
}

/** Earlier releases forward any value, so a malformed one is ignored and not rejected. */
export function readMissingPeers(record: StoredRecord): readonly string[] {
  const value = registerValue(NODE.stored(record, 'missing'));
  return Array.isArray(value) ? value.filter(isNodeUrl) : [];
}
