// Stands in for server/config/fingerprints.ts, for the settings that simulated reloads change.

import type { Policy } from '../../../core/features/acme/policy.ts';

export function withFingerprints(policy: Policy): Policy {
  const fingerprints = {
    'mtc.enabled': String(policy.log !== undefined),
    'server.challenge_types': policy.challengeTypes.map((type) => type.length).join(),
    'server.external_account_required': String(policy.externalAccountRequired),
    ...(policy.retentionMs && { 'server.certificate_retention_days': String(policy.retentionMs) }),
    policy: String(JSON.stringify(policy.rules ?? null).length),
  };
  return { ...policy, fingerprints };
}
