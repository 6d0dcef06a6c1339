// Adds the held entries to the core's policy, so that the node refuses what they withdraw.
// Invariant: the opened CAs never see them, so CRLs, readiness and the listeners' own certificates
// stay as they are. All nodes may hold the same entries, and must then still publish their CRLs.

import type { Draft } from '../../../core/crdt/record.ts';
import type { Policy } from '../../../core/features/acme/policy.ts';
import { isCaKeyHeld } from '../../../core/features/ca/held.ts';
import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import {
  CA_CHAIN,
  CA_ISSUER,
  CA_REVOCATION,
  readCaRecords,
} from '../../../core/features/ca/records.ts';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { heldPolicy } from '../../../core/features/journal/held.ts';
import { SCHEMA } from '../../../core/modules.ts';
import type { Authorities } from '../ca/issuers.ts';

const CA_KINDS: readonly string[] = [CA_CHAIN.name, CA_ISSUER.name, CA_REVOCATION.name];

export function withHeld(
  policy: Policy,
  entries: readonly Draft[],
  authorities: Authorities,
): Policy {
  const records = readCaRecords(
    entries.filter((entry) => CA_KINDS.includes(entry.kind) && SCHEMA.invalid(entry) === undefined),
  );
  const heldIds = [...authorities.values()].flatMap((ca) => {
    const keys = ca.history?.keys ?? [];
    const issuers = withSuccessors(ca);
    return keys.flatMap((key, at) => (isCaKeyHeld(key, records) ? issuers[at]!.id : []));
  });
  const mark = (ca: CaPolicy): CaPolicy => (heldIds.includes(ca.id) ? { ...ca, isHeld: true } : ca);
  const [issuing, ...others] = policy.cas;
  return { ...policy, ...heldPolicy(entries), cas: [mark(issuing), ...others.map(mark)] };
}
