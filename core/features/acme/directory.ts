// The directory and its metadata (RFC 8555 §7.1.1), and new-nonce (§7.2). Each CA and profile has a
// directory of its own, which differs from the main one only in where orders are placed.
// Invariant: nothing here touches a record.

import { directoryPrefix, profileAnchor, type Scope } from '../ca/profile.ts';
import { issuerDomainNames } from './authorizations/persistent-record.ts';
import { offersSubdomains } from './authorizations/subdomain.ts';
import { caOfChoice, defaultIssuerIn, hasDirectory, profilesIn } from './orders/profile.ts';
import type { Call } from './request.ts';
import { offeredRenewal } from './star/auto-renewal.ts';
import { answer, type Outcome } from './web/answer.ts';
import { malformed } from './web/problem.ts';

/** Runs a handler for the CA or profile in the URL. Throws if that has no directory. */
export function scopedBy<C extends Call, O>(member: keyof Scope, run: (call: C) => O) {
  return (call: C): O => {
    const { policy } = call;
    const name = call.ids[0]!;
    const scope = { [member]: name };
    if (hasDirectory(policy, scope)) return run({ ...call, scope });
    const fix = policy.profiles?.has(name)
      ? `the directory of that profile is /acme/profile/${name}/directory`
      : 'check the directory URL';
    const detail = `there is no ${member === 'ca' ? 'CA' : member} "${name}"; ${fix}`;
    throw malformed(detail, { status: 404, syncWith: 'nobody' });
  };
}

/** GET directory. */
export function directory({ policy, scope = {} }: Call): Outcome {
  const { baseUrl, termsOfServiceUrl, websiteUrl } = policy;
  const offered = profilesIn(policy, scope);
  const issuer = defaultIssuerIn(policy, scope) ?? (offered[0] && caOfChoice(policy, offered[0]));
  const caaIdentities = issuer?.caaIdentities ?? [];
  const profiles = Object.fromEntries(
    offered.map(({ name }) => [name, `${baseUrl}/#${profileAnchor(name)}`]),
  );
  const own = baseUrl + directoryPrefix(scope);
  const renewal = offeredRenewal(policy);
  const meta = {
    ...(termsOfServiceUrl !== undefined && { termsOfService: termsOfServiceUrl }),
    ...(websiteUrl !== undefined && { website: websiteUrl }),
    ...(caaIdentities.length > 0 && { caaIdentities }),
    ...(policy.challengeTypes.includes('dns-persist-01') && {
      issuerDomainNames: issuerDomainNames(policy),
    }),
    externalAccountRequired: policy.externalAccountRequired,
    ...(offered.length > 0 && { profiles }),
    ...(renewal !== undefined && { 'auto-renewal': renewal }),
    ...(offersSubdomains(policy) && { subdomainAuthAllowed: true }),
  };
  return answer(200, {
    body: {
      newNonce: `${baseUrl}/acme/new-nonce`,
      newAccount: `${baseUrl}/acme/new-account`,
      newOrder: `${own}/new-order`,
      newAuthz: `${own}/new-authz`,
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
