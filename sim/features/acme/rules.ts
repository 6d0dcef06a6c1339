// The issuance policy of runs with `rules`: allowed names, and hourly limits on orders, accounts
// and emails. The correct errors are defined in sim/features/acme/model/rules.ts.
// Invariant: once the limits are lifted, every client can get its last certificate.

import { accountIdsFor } from '../../../core/features/acme/accounts/key-holder.ts';
import type { DiskState, OrderRules, Rules } from '../../../core/features/acme/contract/rules.ts';
import type { Policy } from '../../../core/features/acme/policy.ts';
import { cheapCrypto, clientKey } from './crypto.ts';

/** How many names are shared between clients. The first is forbidden from the start. */
const MAX_SHARED = 6;
/** Clients behind one address. */
const NEIGHBOURS = 4;

/** EAB keys that operators create at runtime, in runs with operators. */
export const CREATED_KIDS = ['made-0', 'made-1', 'made-shared'] as const;
export function createdSecret(kid: string): Uint8Array {
  return new Uint8Array(32).fill(100 + kid.length + kid.charCodeAt(5));
}

export const HOURLY_LIMITS = {
  ordersPerHour: 20,
  nameOrdersPerHour: 6,
  clientOrdersPerHour: 25,
  clientAccountsPerHour: 5,
} as const;

/** A node applies the limits for its disk as it does a reload. They last until the faults end. */
export const DISK_STATES: readonly DiskState[] = ['nearly full', 'full'];

const NOTHING: Rules = { excluded: {} };

export function withRules(policy: Policy): Policy {
  const rules: OrderRules = {
    excluded: closed(1),
    ...HOURLY_LIMITS,
    bindings: new Map([
      ['kid-shared', { permitted: { dns: ['example'], ip: [] }, excluded: {}, ordersPerHour: 8 }],
      ['kid-1', NOTHING],
    ]),
    accounts: new Map([[firstAccountOf(1), { excluded: { dns: ['c1-1.example'] } }]]),
  };
  const challengeTypes = [...policy.challengeTypes, 'dns-account-01', 'dns-persist-01'] as const;
  const mail = { ...policy.mail!, mailsPerMailboxHour: 3, mailsPerAccountHour: 4 };
  return { ...policy, allowsSubdomains: true, challengeTypes, rules, mail };
}

/** Forbids the first `count` shared names. */
export function withClosedNames(policy: Policy, count: number): Policy {
  const { rules } = policy;
  return rules === undefined ? policy : { ...policy, rules: { ...rules, excluded: closed(count) } };
}

/** Lifts all rate limits, because the liveness phase is too short to wait an hour for them. */
export function withoutLimits(policy: Policy): Policy {
  const { rules } = policy;
  if (rules === undefined) return policy;
  const { excluded, accounts } = rules;
  const bindings = [...rules.bindings].map(([kid, { permitted, excluded: names }]) => {
    return [kid, { ...(permitted && { permitted }), excluded: names }] as const;
  });
  const mail = { ...policy.mail!, mailsPerMailboxHour: 1000, mailsPerAccountHour: 1000 };
  return { ...policy, rules: { excluded, accounts, bindings: new Map(bindings) }, mail };
}

/** A client's IP address, as the ACME listener reports it. */
export function addressOf(client: number): string {
  return `198.51.100.${Math.floor(client / NEIGHBOURS) % 256}`;
}

function closed(count: number): { readonly dns: readonly string[] } {
  const names = Array.from({ length: Math.min(count, MAX_SHARED) }, (_, at) => at);
  return { dns: names.map((at) => `shared-${at}.example`) };
}

/** The id of the account that a client creates with its first key. */
function firstAccountOf(client: number): string {
  const { primitives, newKey } = cheapCrypto();
  return accountIdsFor(primitives, newKey(clientKey(client, 0)).thumbprint).at(-1)!;
}
