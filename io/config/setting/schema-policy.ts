// The settings of [policy]: what accounts may order, and how much.
// Invariant: typed by the interfaces of config.ts; by default there is no limit.

import type { AccountPolicyConfig, PolicyConfig } from './config.ts';
import type { Keys } from './setting.ts';

const FOR_ACCOUNTS: Keys<AccountPolicyConfig> = {
  allowed_names: {
    type: 'texts',
    format: 'name-or-network',
    min: 0,
    max: 1000,
    default: [],
    example: ['example.com', '10.0.0.0/8'],
    doc: 'Names that may be ordered, with all below them, and networks; empty means any.',
    breaks: 'What is missing here is refused.',
  },
  denied_names: {
    type: 'texts',
    format: 'name-or-network',
    min: 0,
    max: 1000,
    default: [],
    example: ['secret.example.com'],
    doc: 'Names that may not be ordered, whatever is allowed elsewhere.',
    breaks: 'They are refused to renewals too.',
  },
  orders_per_account: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000000,
    optional: true,
    example: 300,
    doc: 'How many orders an account can make within an hour.',
    breaks: 'Too few, and hosts that share an account cannot renew at one time.',
  },
};

export const POLICY: Keys<PolicyConfig> = {
  ...FOR_ACCOUNTS,
  orders_per_name: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000000,
    optional: true,
    example: 20,
    doc: 'How many orders for one name there can be within an hour, of all accounts together.',
    breaks: 'Too few, and hosts that serve one name together cannot renew at one time.',
  },
  orders_per_address: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000000,
    optional: true,
    example: 300,
    doc: 'How many orders can come from one address within an hour; of IPv6, from one /64.',
    breaks: 'Behind a proxy that is not in trusted_proxies all clients have one address.',
  },
  accounts_per_address: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000000,
    optional: true,
    example: 20,
    doc: 'How many accounts can be made from one address within an hour.',
    breaks: 'Behind a proxy that is not in trusted_proxies all clients have one address.',
  },
  bindings: {
    type: 'section-map',
    nameFormat: 'key-identifier',
    exampleName: 'client-1',
    max: 1000,
    doc: 'The same for accounts of one external account key, by its key identifier.',
    breaks: 'What it does not say is as above.',
    keys: FOR_ACCOUNTS,
  },
  accounts: {
    type: 'section-map',
    nameFormat: 'key-identifier',
    exampleName: 'ZUXC9ALsJjXfdzGr4qXXfuwRxv0',
    max: 1000,
    doc: 'The same for one account: what follows /acme/account/ in its URL.',
    breaks: 'What it does not say is as above.',
    keys: FOR_ACCOUNTS,
  },
};
