// Removal notices. A removed node is sent its own `node` record. Otherwise it would keep serving
// clients on its own, because its peers reject its messages and it would never learn why.
// Invariant: each node has at most one notice in flight, and nothing that it sends is merged.

import { LIMITS } from '../../lib/limits.ts';
import type { NodeDescriptor } from './descriptor.ts';
import type { MemberTable } from './member-table.ts';

export interface Recipient {
  readonly descriptor: NodeDescriptor;
  /** Where it was found, which may differ from the URL in its descriptor. */
  readonly url: string;
}

export class RemovalNotices {
  readonly #table: MemberTable;
  readonly #attempts = new Map<string, number>();
  #due: Recipient[] = [];

  constructor(table: MemberTable) {
    this.#table = table;
  }

  /**
   * Queues a notice, to each of `urls` in turn. Returns false if this node already has one, or too
   * many are in flight.
   */
  add(descriptor: NodeDescriptor, urls: readonly string[]): boolean {
    if (this.#table.inState('leaving').size >= LIMITS.members) return false;
    if (!this.#table.step(descriptor.node, { kind: 'notify', descriptor })) return false;
    const attempt = this.#attempts.get(descriptor.node) ?? 0;
    if (urls.length > 1) this.#attempts.set(descriptor.node, attempt + 1);
    this.#due.push({ descriptor, url: urls[attempt % urls.length]! });
    return true;
  }

  /** Returns the notices to send now. */
  takeDue(): readonly Recipient[] {
    const due = this.#due;
    if (due.length > 0) this.#due = [];
    return due;
  }
}
