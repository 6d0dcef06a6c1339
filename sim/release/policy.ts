// The configuration of nodes in a cluster with earlier releases.
// Invariant: a node never has a setting that its release lacks, whatever a reload asks for.

import type { Policy } from '../../core/features/acme/policy.ts';
import type { CaPolicy } from '../../core/features/ca/policy.ts';
import type { TokenRule } from '../../core/features/enrollment/contract.ts';
import type { Options } from '../plan/options.ts';
import type { AkamuRelease } from './description.ts';

/** The settings that every release has. */
const REQUIRED: readonly string[] = [
  'baseUrl',
  'formerBaseUrls',
  'ownHosts',
  'orderExpiryMs',
  'authorizationExpiryMs',
  'externalAccountRequired',
  'eabKeys',
  'renewalRetryAfterSecs',
] satisfies (keyof Policy)[];

/** The policy without the features that the release lacks. */
export function supportedPolicy(policy: Policy, release: AkamuRelease | undefined): Policy {
  if (release === undefined) return policy;
  const names = [...REQUIRED, ...release.settings];
  const settings = Object.entries(policy).filter(([name]) => names.includes(name));
  const cas = policy.cas.filter(({ successorOf }) => release.rekeys || successorOf === undefined);
  return {
    profiles: new Map(),
    ...(Object.fromEntries(settings) as unknown as Policy),
    cas: cas as [CaPolicy, ...CaPolicy[]],
    // Releases before 0.5 have no issuer standings, but their ARI does go by a revoked key.
    ...(!names.includes('issuers') && {
      issuers: cas
        .filter(({ isRevoked }) => isRevoked)
        .map(({ id, keyId }) => ({ id, keyId, untrusted: [{ fromMs: 0 }] })),
    }),
    ...(names.includes('tokens') &&
      !release.behaviours?.includes('logins') && { tokens: withoutLogins(policy) }),
    challengeTypes: policy.challengeTypes.filter((type) => release.challengeTypes.includes(type)),
    validationRetryMs: release.retriesValidation ? policy.validationRetryMs : 0,
  };
}

/** In 0.9, every rule is for bearer tokens, and a required claim has one value. */
function withoutLogins({ tokens = new Map() }: Policy): ReadonlyMap<string, TokenRule> {
  return new Map(
    [...tokens].map(([profile, rule]) => {
      const claims = new Map([...rule.claims].map(([name, values]) => [name, values.slice(0, 1)]));
      return [profile, { ...rule, credential: 'token', claims }];
    }),
  );
}

/** A mixed cluster also offers dns-account-01, which the first release does not know. */
export function withNewerChallenge(policy: Policy, { older }: Options): Policy {
  if (older === 0) return policy;
  return { ...policy, challengeTypes: [...policy.challengeTypes, 'dns-account-01'] };
}
