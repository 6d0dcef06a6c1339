// Removal notices. A removed node is sent its own `node` record. Otherwise it would keep serving
// clients on its own, because its peers reject its messages and it would never learn why.
// Invariant: each node has at most one notice in flight, and nothing that it sends is merged.

import { LIMITS } from '../lib/limits.ts';
import type { NodeDescriptor } from './descriptor.ts';

/** The recipient of a removal notice. */
export interface Leaving {
  readonly descriptor: NodeDescriptor;
  /** Where it was found, which may differ from the URL in its descriptor. */
  readonly url: string;
}

export class RemovalNotices {
  readonly #open = new Map<string, Leaving>();
  readonly #attempts = new Map<string, number>();
  #due: Leaving[] = [];

  /** The removed nodes that the host may still talk to. */
  get descriptors(): readonly NodeDescriptor[] {
    return [...this.#open.values()].map(({ descriptor }) => descriptor);
  }

  has(node: string): boolean {
    return this.#open.has(node);
  }

  /**
   * Queues a notice, to each of `urls` in turn. Returns false if this node already has one, or too
   * many are in flight.
   */
  add(descriptor: NodeDescriptor, urls: readonly string[]): boolean {
    if (this.has(descriptor.node) || this.#open.size >= LIMITS.members) return false;
    const attempt = this.#attempts.get(descriptor.node) ?? 0;
    if (urls.length > 1) this.#attempts.set(descriptor.node, attempt + 1);
    const leaving = { descriptor, url: urls[attempt % urls.length]! };
    this.#open.set(descriptor.node, leaving);
    this.#due.push(leaving);
    return true;
  }

  /** Returns the notices to send now. */
  takeDue(): readonly Leaving[] {
    const due = this.#due;
    if (due.length > 0) this.#due = [];
    return due;
  }

  /** Ends a notice, whether or not it arrived. Returns false if there was none. */
  end(node: string): boolean {
    return this.#open.delete(node);
  }
}
