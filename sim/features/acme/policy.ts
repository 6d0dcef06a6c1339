// The settings with which simulated Akamu nodes start.

import type { Policy } from '../../../core/features/acme/policy.ts';
import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import { LOG_CA } from '../../../core/features/issuance-log/contract.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { Options } from '../../plan/options.ts';
import { hasLogCa, withLog } from '../issuance-log/policy.ts';
import { profilesOf } from './profiles.ts';
import { withRules } from './rules.ts';

export const BASE_URL = 'https://ca.sim';
/** An EAB key that any number of accounts may use; the others are single-use. */
export const SHARED_KID = 'kid-shared';
const KIDS = ['kid-0', 'kid-1', 'kid-2', 'kid-3', SHARED_KID] as const;

export const POLICY: Policy = {
  baseUrl: BASE_URL,
  formerBaseUrls: [],
  ownHosts: [{ type: 'dns', value: 'ca.sim' }],
  cas: [
    {
      id: 'default',
      chainPem: '-----BEGIN CERTIFICATE-----\nY2hhaW4=\n-----END CERTIFICATE-----\n',
      fullChainPem: '-----BEGIN CERTIFICATE-----\nZnVsbA==\n-----END CERTIFICATE-----\n',
      rootPem: '-----BEGIN CERTIFICATE-----\ncm9vdA==\n-----END CERTIFICATE-----\n',
      keyHashes: ['ca-key'],
      keyId: 'Y2EtaWQ',
      validityMs: 90 * DAY_MS,
      validFromMs: 0,
      validUntilMs: 253_402_300_799_000,
      crlNextUpdateMs: DAY_MS,
      caaIdentities: ['ca.sim'],
      nameConstraints: [],
      isForServers: true,
      defaultPurposes: ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'],
      isForMail: true,
    },
  ],
  challengeTypes: ['http-01', 'dns-01', 'tls-alpn-01'],
  attestation: { roots: { step: [] }, anyDevice: true },
  mail: {
    from: 'acme@ca.example',
    domains: ['mail.example'],
    mailsPerMailboxHour: 1000,
    mailsPerAccountHour: 1000,
  },
  orderExpiryMs: DAY_MS,
  authorizationExpiryMs: DAY_MS,
  validationRetryMs: 60_000,
  externalAccountRequired: false,
  eabKeys: new Map(KIDS.map((kid, index) => [kid, new Uint8Array(32).fill(index + 1)])),
  sharedEabKeys: new Set([SHARED_KID]),
  renewalRetryAfterSecs: 21_600,
  renewalExplanationUrl: `${BASE_URL}/renewal`,
  termsOfServiceUrl: `${BASE_URL}/terms`,
  websiteUrl: `${BASE_URL}/`,
  profiles: profilesOf(160),
  autoRenewal: { minLifetimeMs: 10_000, maxDurationMs: DAY_MS },
};

/** In runs with `edgeCases`: a CA for servers in one domain, and one that takes no more orders. */
const OTHER_CAS: readonly CaPolicy[] = [
  {
    ...POLICY.cas[0],
    id: 'lab',
    issuesWithoutProfile: true,
    nameConstraints: [{ permitted: { dns: ['lab.example'] }, excluded: {} }],
    isForMail: false,
  },
  { ...POLICY.cas[0], id: 'retired', caaIdentities: ['retired.sim'] },
];

/** The policy with which a node first starts. */
export function policyOf(index: number, options: Options): Policy {
  const cas = options.edgeCases > 0 ? OTHER_CAS : [];
  const offered: Policy = { ...POLICY, cas: [...POLICY.cas, ...cas] };
  const plain = { ...offered, externalAccountRequired: options.bindings === 1 };
  const policy =
    options.rules === 0 ? plain : { ...withRules(plain), profiles: profilesOf(160, true) };
  return withLog(hasLogCa(options) ? withLogCa(policy) : policy, index, options, true);
}

/** Adds the log's CA to a policy, and makes the profile `short` use it. */
function withLogCa(policy: Policy): Policy {
  const short = policy.profiles!.get('short')!;
  const logged = { ...short, terms: { ...short.terms, ca: LOG_CA } };
  const ca: CaPolicy = { ...policy.cas[0], id: LOG_CA, chainPem: '' };
  return {
    ...policy,
    cas: [...policy.cas, ca],
    profiles: new Map([...policy.profiles!, ['short', logged]]),
  };
}
