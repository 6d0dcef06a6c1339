// The names under which people see and address nodes.
// Invariant: a name stands for one node, whatever the nodes announce, and is never another's ID.

import type { NodeNames } from '../contract.ts';
import type { MembershipView } from './membership.ts';

const SHORT_ID_LENGTH = 6;

/**
 * A member goes by its announced name or, failing that, by its address. A former member
 * goes by `name/short ID`, because its successor often has the same name and address.
 * So does `earlierId`, the ID that this node had in single-node mode.
 */
export function nodeNames(membership: MembershipView, earlierId = membership.self.node): NodeNames {
  const { self, present, replaced, removed, announcements } = membership;
  const urls = new Map(present.map(({ node }) => [node, membership.urlOf(node)]));
  urls.set(self.node, self.url);
  const nodes = [...new Set([...urls.keys(), ...replaced.keys(), ...removed, earlierId])].sort();
  const candidates = nodes.map((node) => {
    const name = announcements.labelOf(node === earlierId ? self.node : node)?.name;
    const url = urls.get(node);
    const preferred = url === undefined ? [] : [name, url.split('/')[2]];
    const qualified = name && `${name}/${node.slice(0, SHORT_ID_LENGTH)}`;
    return [...new Set([...preferred, qualified, node])].filter((each) => each !== undefined);
  });
  const uses = new Map<string, number>();
  for (const name of candidates.flat()) uses.set(name, (uses.get(name) ?? 0) + 1);
  return Object.fromEntries(
    nodes.map((node, at) => [node, candidates[at]!.find((name) => uses.get(name) === 1) ?? node]),
  );
}

/** The name of the peer at this URL. A peer that has never responded has only its URL. */
export function peerNameAt(membership: MembershipView, url: string): string {
  const peer = membership.peers.find((each) => membership.urlOf(each) === url);
  return (peer && nodeNames(membership)[peer]) ?? url;
}
