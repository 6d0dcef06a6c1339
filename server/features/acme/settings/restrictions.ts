// The restrictions of ACME's settings that depend on other settings. A table in [policy] inherits
// what it omits, so deleting one of its lines can permit more or less.
// Invariant: in doubt, a deletion lifts the restriction.

import { covers, parseNetwork } from '../../../../core/lib/names/ip-network.ts';
import { DNS_SUBTREES } from '../../../../core/lib/names/subtrees.ts';
import {
  type Deletion,
  type Restriction,
  UPPER_LIMIT,
} from '../../../config/setting/restriction.ts';

type Names = readonly string[];

export const CAA_CHECKS: Restriction<Names> = {
  consequence: 'CAA records would no longer be checked',
  isLiftedBy: ({ loaded, isWritten }) =>
    loaded.ca.some((_, index) => !isWritten(['ca', index, 'caa_identities'])),
};

/** Without domains, no email is sent at all. */
export const MAIL_LIMIT: Restriction<number> = {
  isLiftedBy: (deletion) =>
    deletion.loaded.emailChallenge.domains.length > 0 && UPPER_LIMIT.isLiftedBy(deletion),
};

export const ALLOWED_NAMES: Restriction<Names> = {
  isLiftedBy: (deletion) =>
    deletion.loaded.policy.allowedNames.length === 0 ||
    inheritedTables(deletion).some(({ allowedNames }) => !coversAll(deletion.before, allowedNames)),
};

export const DENIED_NAMES: Restriction<Names> = {
  isLiftedBy: ({ before, loaded }) => !coversAll(loaded.policy.deniedNames, before),
};

export const ORDER_LIMIT: Restriction<number> = {
  isLiftedBy: (deletion) =>
    deletion.loaded.policy.ordersPerAccount === undefined ||
    inheritedTables(deletion).some(
      ({ ordersPerAccount = 0 }) => ordersPerAccount > deletion.before,
    ),
};

export const IMPOSED_PROFILE: Restriction<string> = {
  isLiftedBy: (deletion) =>
    deletion.loaded.policy.profile === undefined ||
    inheritedTables(deletion).some(({ profile = deletion.before }) => profile !== deletion.before),
};

/** The file does not say which EAB key an account has, so it may inherit from any. */
function inheritedTables({ path, loaded: { policy } }: Deletion<unknown>) {
  return path[1] === 'accounts' ? [policy, ...policy.bindings.values()] : [policy];
}

function coversAll(bases: Names, names: Names): boolean {
  return names.every((name) => bases.some((base) => isWithin(name, base)));
}

function isWithin(name: string, base: string): boolean {
  const inner = parseNetwork(name);
  const outer = parseNetwork(base);
  if (inner && outer) return outer.bits <= inner.bits && covers(outer, inner.prefix);
  return !inner && !outer && DNS_SUBTREES.isWithin(name, base.replace(/^\*/, ''));
}
