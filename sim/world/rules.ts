// What some simulated worlds allow: which names an account may order, and how many orders, accounts and
// mails there may be within an hour. Invariant: every client may have its last certificate, once the limits
// are lifted. Never here: what a right refusal is (sim/check/model-rules.ts).

import { accountIdFor } from '../../core/acme/account.ts';
import type { Policy } from '../../core/contract/policy.ts';
import type { OrderRules, Rules } from '../../core/contract/rules.ts';
import { cheapCrypto, clientKey } from '../lib/crypto.ts';

/** Names that several clients order, and one of which nobody may have from the beginning on. */
const MAX_SHARED = 6;
/** Clients behind one address. */
const NEIGHBOURS = 4;

/** External account keys that operators make while the CA runs, where there are operators. */
export const MADE_KIDS = ['made-0', 'made-1', 'made-shared'] as const;
export function madeSecret(kid: string): Uint8Array {
  return new Uint8Array(32).fill(100 + kid.length + kid.charCodeAt(5));
}

const NOTHING: Rules = { excluded: {} };

export function withRules(policy: Policy): Policy {
  const rules: OrderRules = {
    excluded: closed(1),
    ordersPerHour: 20,
    nameOrdersPerHour: 6,
    clientOrdersPerHour: 25,
    clientAccountsPerHour: 5,
    bindings: new Map([
      ['kid-shared', { permitted: { dns: ['example'], ip: [] }, excluded: {}, ordersPerHour: 8 }],
      ['kid-1', NOTHING],
    ]),
    accounts: new Map([[firstAccountOf(1), { excluded: { dns: ['c1-1.example'] } }]]),
  };
  const challengeTypes = [...policy.challengeTypes, 'dns-persist-01'] as const;
  const mail = { ...policy.mail!, mailsPerMailboxHour: 3, mailsPerAccountHour: 4 };
  return { ...policy, allowsSubdomains: true, challengeTypes, rules, mail };
}

/** Nobody may order so many of the names that several clients have, from now on. */
export function withClosedNames(policy: Policy, count: number): Policy {
  const { rules } = policy;
  return rules === undefined ? policy : { ...policy, rules: { ...rules, excluded: closed(count) } };
}

/** An hour is longer than a healed world has: all may order as much as they like. */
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

/** As the listener for clients has it. */
export function addressOf(client: number): string {
  return `198.51.100.${Math.floor(client / NEIGHBOURS) % 256}`;
}

function closed(count: number): { readonly dns: readonly string[] } {
  const names = Array.from({ length: Math.min(count, MAX_SHARED) }, (_, at) => at);
  return { dns: names.map((at) => `shared-${at}.example`) };
}

/** The id of the account that a client makes with its first key. */
function firstAccountOf(client: number): string {
  const { primitives, newKey } = cheapCrypto();
  return accountIdFor(primitives, newKey(clientKey(client, 0)).thumbprint);
}
