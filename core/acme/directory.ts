// The directory and its metadata (RFC 8555 §7.1.1), and new-nonce (§7.2).
// Invariant: nothing here touches a record.

import { issuingCa } from '../contract/policy.ts';
import { answer, type Outcome } from '../web/answer.ts';
import { offeredRenewal } from './auto-renewal.ts';
import { issuerDomainNames } from './persistent-record.ts';
import { offeredProfiles } from './profile.ts';
import type { Call } from './request.ts';
import { offersSubdomains } from './subdomain.ts';

/** GET directory. */
export function directory({ policy }: Call): Outcome {
  const { baseUrl, termsOfServiceUrl, websiteUrl } = policy;
  const { caaIdentities } = issuingCa(policy);
  const profiles = offeredProfiles(policy);
  const renewal = offeredRenewal(policy);
  const meta = {
    ...(termsOfServiceUrl !== undefined && { termsOfService: termsOfServiceUrl }),
    ...(websiteUrl !== undefined && { website: websiteUrl }),
    ...(caaIdentities.length > 0 && { caaIdentities }),
    ...(policy.challengeTypes.includes('dns-persist-01') && {
      issuerDomainNames: issuerDomainNames(policy),
    }),
    externalAccountRequired: policy.externalAccountRequired,
    ...(profiles !== undefined && { profiles }),
    ...(renewal !== undefined && { 'auto-renewal': renewal }),
    ...(offersSubdomains(policy) && { subdomainAuthAllowed: true }),
  };
  return answer(200, {
    body: {
      newNonce: `${baseUrl}/acme/new-nonce`,
      newAccount: `${baseUrl}/acme/new-account`,
      newOrder: `${baseUrl}/acme/new-order`,
      newAuthz: `${baseUrl}/acme/new-authz`,
      revokeCert: `${baseUrl}/acme/revoke-cert`,
      keyChange: `${baseUrl}/acme/key-change`,
      renewalInfo: `${baseUrl}/acme/renewal-info`,
      meta,
    },
    headers: { 'Cache-Control': 'public, max-age=0, no-cache' },
  });
}

/** HEAD returns 200, GET 204 (§7.2). `frame` in routes.ts adds the nonce and `no-store`. */
export function newNonce({ web }: Call): Outcome {
  return answer(web.method === 'HEAD' ? 200 : 204);
}
