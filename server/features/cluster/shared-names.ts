// Finds the names in `[gossip] peers` that may stand for several nodes, but have led only to this one.
// A resolver puts the host's own address first, so nodes that list the CA's hostname never meet.
// Invariant: a node that knows another member reports nothing, and looks up no name.

import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import type { MembershipView } from '../../../core/gossip/members/membership.ts';
import { isLocalAddress } from '../../../io/own-addresses.ts';
import { within } from '../../../io/timeout.ts';
import { hostOf } from '../../config/peer-address.ts';

/** How long a resolver that hangs may delay a status report. */
const LOOKUP_MS = 2_000;

export class SharedNames {
  /** The URLs that the last search found. */
  found: readonly string[] = [];

  async find(membership: MembershipView, peers: readonly string[]): Promise<readonly string[]> {
    const { node, url: ownUrl } = membership.self;
    const leadsHere = (url: string) => url === ownUrl || membership.nodeAt(url) === node;
    const candidates = membership.peers.length > 0 ? [] : peers.filter(leadsHere);
    const verdicts = candidates.map(async (url) => {
      const addresses = await lookUpHost(url);
      if (addresses === undefined) return this.found.includes(url);
      // A host with several interfaces may have an address on each.
      const isOwn = addresses.every(({ address }) => isLocalAddress(address));
      return hasSeveralOfOneFamily(addresses) && !isOwn;
    });
    const isShared = await Promise.all(verdicts);
    this.found = candidates.filter((_, at) => isShared[at]);
    return this.found;
  }
}

export function lookUpHost(url: string): Promise<readonly LookupAddress[] | undefined> {
  return within(LOOKUP_MS, lookup(hostOf(url), { all: true })).catch(() => undefined);
}

function hasSeveralOfOneFamily(addresses: readonly LookupAddress[]): boolean {
  const countOf = (member: keyof LookupAddress) =>
    new Set(addresses.map((each) => each[member])).size;
  return countOf('address') > countOf('family');
}
