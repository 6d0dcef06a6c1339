// Keeps the list of peer URLs up to date for `[gossip] discovery`, as an operator would by hand: a
// node that joins is added, and a node that is removed is deleted, even from the configured URLs.
// Invariant: the list is derived from the `node` records and the configuration alone.

import type { NodeDescriptor } from './descriptor.ts';

/**
 * The URLs to stay in contact with. `retired` has the last URLs of removed nodes, which a member may
 * have taken over.
 */
export function discoverUrls(
  configured: readonly string[],
  self: NodeDescriptor,
  members: Iterable<NodeDescriptor>,
  retired: ReadonlySet<string>,
): readonly string[] {
  const urls = new Set(configured.filter((url) => !retired.has(url)));
  for (const { url } of members) urls.add(url);
  urls.delete(self.url);
  return [...urls];
}
