// Whether held journal entries (core/runtime/held-entries.ts) stop a CA's key from issuing.
// Never here: the key's standing, its CRL or its successors, which go by the stored records alone.

import { Hierarchy, type KeyState } from './hierarchy.ts';
import type { CaRecords } from './records.ts';

/** A newer chain among the entries does not help, because the node does not serve it. */
export function isCaKeyHeld({ chain, allChains }: KeyState, held: CaRecords): boolean {
  const isWithdrawn = held.issuers.some(({ key, isWithdrawn }) => key === chain.key && isWithdrawn);
  const heldChains = held.chains.filter(({ key }) => key === chain.key);
  const revocation = new Hierarchy(held).revocation(chain, [...allChains, ...heldChains]);
  return isWithdrawn || revocation !== undefined;
}
