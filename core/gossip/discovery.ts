// Keeps the list of peer URLs up to date for `[gossip] discovery`, as an operator would by hand: a
// node that joins is added, and a node that is removed is deleted, even from the configured URLs.
// Invariant: the list is derived from the `node` records and the configuration alone.

import type { Record } from '../crdt/record.ts';
import { descriptorIn, type NodeDescriptor } from './descriptor.ts';

export class Discovery {
  #configured: readonly string[];
  /** The last URLs of removed nodes. */
  readonly #retired = new Set<string>();

  constructor(configured: readonly string[]) {
    this.#configured = configured;
  }

  configure(urls: readonly string[]): void {
    this.#configured = urls;
  }

  /** Applies the current version of a `node` record. */
  observe(record: Record): void {
    const descriptor = record.fields['status'] === 'removed' ? descriptorIn(record) : undefined;
    if (descriptor !== undefined) this.#retired.add(descriptor.url);
  }

  /** The URLs to stay in contact with. A member may have taken over a removed node's URL. */
  urls(self: NodeDescriptor, members: Iterable<NodeDescriptor>): readonly string[] {
    const urls = new Set(this.#configured.filter((url) => !this.#retired.has(url)));
    for (const { url } of members) urls.add(url);
    urls.delete(self.url);
    return [...urls];
  }
}
