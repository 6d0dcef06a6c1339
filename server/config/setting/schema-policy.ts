// The settings of [policy]: name policy and rate limits for accounts.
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
    doc: 'Domains (including their subdomains) and IP networks that may be ordered.',
    breaks: 'Everything else is rejected. If empty, all names are allowed.',
  },
  denied_names: {
    type: 'texts',
    format: 'name-or-network',
    min: 0,
    max: 1000,
    default: [],
    example: ['secret.example.com'],
    doc: 'Domains and IP networks that may never be ordered, even if they are allowed elsewhere.',
    breaks: 'This also blocks renewals.',
  },
  orders_per_account: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000000,
    optional: true,
    example: 300,
    doc: 'Maximum orders per account per hour.',
    breaks: 'Allow for hosts that share an account and renew at the same time.',
  },
  profile: {
    type: 'text',
    format: 'profile-name',
    optional: true,
    example: 'tlsserver',
    doc: 'Profile to impose on every order, whether or not the client requests one.',
    breaks: 'Orders that request another profile are rejected.',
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
    doc: 'Maximum per name per hour: orders from each account, and certificates for all together.',
    breaks: 'Allow for hosts that serve the same name and renew at the same time.',
  },
  orders_per_address: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000000,
    optional: true,
    example: 300,
    doc: 'Maximum orders per client IP address (or IPv6 /64) per hour.',
    breaks: 'List your proxies in trusted_proxies, or all clients behind them share one limit.',
  },
  accounts_per_address: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000000,
    optional: true,
    example: 20,
    doc: 'Maximum new accounts per client IP address per hour.',
    breaks: 'List your proxies in trusted_proxies, or all clients behind them share one limit.',
  },
  bindings: {
    type: 'section-map',
    nameFormat: 'key-identifier',
    exampleName: 'client-1',
    max: 1000,
    doc: 'Policy for accounts registered with one EAB key, by key ID.',
    breaks: 'Omitted settings are inherited from [policy].',
    keys: FOR_ACCOUNTS,
  },
  accounts: {
    type: 'section-map',
    nameFormat: 'key-identifier',
    exampleName: 'ZUXC9ALsJjXfdzGr4qXXfuwRxv0',
    max: 1000,
    doc: 'Policy for one account, by the ID that follows /acme/account/ in its URL.',
    breaks: "Omitted settings are inherited from its EAB key's policy, then from [policy].",
    keys: FOR_ACCOUNTS,
  },
};
