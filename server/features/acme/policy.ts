// Derives the core's policy from the configuration and the opened CAs. Invariant: it is pure, so a
// reload gives the same policy as a restart. Never here: defaults (server/config), files.

import { CHALLENGE_TYPES } from '../../../core/features/acme/contract/validation.ts';
import type { Policy } from '../../../core/features/acme/policy.ts';
import { MAIL_PURPOSE } from '../../../core/features/ca/issuance.ts';
import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import { issuingFirst } from '../../../core/features/ca/rollover.ts';
import { LOG_CA, type LogPolicy } from '../../../core/features/issuance-log/contract.ts';
import { toBase64, toBase64Url } from '../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { OID } from '../../../io/pki/x509/oids.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { LEAF_PURPOSES } from '../../ca/leaves/leaf-policy.ts';
import type { Config } from '../../config/config.ts';
import { type Authorities, aliasesOf, issuerStandings, issuingFrom } from '../ca/issuers.ts';
import { buildProfiles } from '../ca/profiles.ts';
import { type CaConfig, defaultFirst } from '../ca/settings/cas.ts';
import { issuesWithoutProfile } from '../ca/settings/profiles.ts';
import { withLogProfile } from '../issuance-log/profile.ts';
import { buildRules } from './rules.ts';

/** The policy at time `nowMs`. The issuing CA comes first. */
export function buildPolicy(
  config: Config,
  authorities: Authorities,
  nowMs: number,
  log?: LogPolicy,
): Policy {
  const { server } = config;
  const rules = buildRules(config);
  return {
    baseUrl: config.baseUrl,
    formerBaseUrls: config.formerBaseUrls,
    cas: caPolicies(config, authorities, nowMs) as [CaPolicy, ...CaPolicy[]],
    issuers: issuerStandings(authorities),
    challengeTypes: CHALLENGE_TYPES.filter((type) => server.challengeTypes.includes(type)),
    allowsSubdomains: server.allowSubdomainAuth,
    ...(server.starMaxDurationSecs !== undefined && {
      autoRenewal: {
        minLifetimeMs: server.starMinLifetimeSecs * 1000,
        maxDurationMs: server.starMaxDurationSecs * 1000,
      },
    }),
    orderExpiryMs: server.orderExpirySecs * 1000,
    authorizationExpiryMs: server.authzExpirySecs * 1000,
    validationRetryMs: server.validationRetrySecs * 1000,
    externalAccountRequired: server.externalAccountRequired,
    defaultClientAuth: server.defaultClientAuth === true,
    eabKeys: new Map(
      [...server.eabKeys].map(([kid, secret]) => [kid, Buffer.from(secret, 'base64url')]),
    ),
    sharedEabKeys: new Set(server.sharedEabKeys),
    profiles: withLogProfile(config, buildProfiles(config, issuingFrom(authorities, nowMs)), log),
    renewalRetryAfterSecs: server.ariRetryAfterSecs,
    ...(server.ariExplanationUrl !== undefined && {
      renewalExplanationUrl: server.ariExplanationUrl,
    }),
    ...(server.termsOfServiceUrl !== undefined && { termsOfServiceUrl: server.termsOfServiceUrl }),
    ...(server.websiteUrl !== undefined && { websiteUrl: server.websiteUrl }),
    ...(server.certificateRetentionDays !== undefined && {
      retentionMs: server.certificateRetentionDays * DAY_MS,
    }),
    ...(rules && { rules }),
    ...mailPolicy(config),
    ...(log && { log }),
  };
}

/** Email certificates are disabled unless domains are configured. */
function mailPolicy({ emailChallenge }: Config): Pick<Policy, 'mail'> {
  const { domains, fromAddress, mailsPerMailbox, mailsPerAccount } = emailChallenge;
  if (domains.length === 0 || fromAddress === undefined) return {};
  const limits = { mailsPerMailboxHour: mailsPerMailbox, mailsPerAccountHour: mailsPerAccount };
  return { mail: { from: fromAddress, domains, ...limits } };
}

/** Leaves out a CA that is not open, as when a start has yet to create it. */
export function caPolicies(
  config: Config,
  authorities: Authorities,
  nowMs: number,
): readonly CaPolicy[] {
  const all = defaultFirst(config.ca).flatMap((ca) => {
    const first = authorities.get(ca.id);
    if (first === undefined) return [];
    const isOpen = !ca.isDefault && issuesWithoutProfile(config, ca);
    const retiredRoots = first.history?.retiredRoots.map(({ der }) => toPem('CERTIFICATE', der));
    return issuingFirst(first, nowMs).map((authority) => {
      const aliases = aliasesOf(authorities, authority);
      return {
        ...caPolicy(ca, authority, nowMs),
        ...(aliases.length > 0 && { aliases }),
        ...(isOpen && { issuesWithoutProfile: true }),
        ...(retiredRoots?.some((pem) => pem === authority.rootPem) && { hasRetiredRoot: true }),
      };
    });
  });
  const logCa = authorities.get(LOG_CA);
  const own = config.ca.find(({ isDefault }) => isDefault)!;
  // A client that can verify these certificates has the trust anchor, so no chain is sent.
  if (logCa !== undefined && config.mtc.enabled) {
    all.push({ ...caPolicy({ ...own, id: LOG_CA }, logCa, nowMs), fullChainPem: '' });
  }
  return all;
}

function caPolicy(config: CaConfig, authority: CertificateAuthority, nowMs: number): CaPolicy {
  const { id, chainPem, rootPem, alternate, rootList, rootCrlKey, revokedCas } = authority;
  const isRootInChain = rootPem !== undefined && chainPem.includes(rootPem);
  return {
    id,
    ...(id !== config.id && { successorOf: config.id }),
    chainPem,
    fullChainPem: chainPem + (rootPem === undefined || isRootInChain ? '' : rootPem),
    rootPem: rootPem ?? chainPem,
    ...(alternate && alternate.expiresMs > nowMs && { alternate }),
    ...(rootList && { rootListDer: toBase64(rootList.der) }),
    ...(rootCrlKey && { rootCrlKey }),
    ...(revokedCas.length > 0 && { revokedCaCount: revokedCas.length }),
    keyHashes: [...authority.spkiHashes],
    keyId: toBase64Url(authority.issuer.keyId),
    validityMs: config.validityDays * DAY_MS,
    validFromMs: authority.startsMs,
    validUntilMs: authority.expiresMs,
    ...(authority.chainExpiresMs < authority.expiresMs && {
      chainValidUntilMs: authority.chainExpiresMs,
    }),
    ...(authority.revocation && { isRevoked: true }),
    crlNextUpdateMs: config.crlNextUpdateSecs * 1000,
    caaIdentities: config.caaIdentities,
    nameConstraints: authority.limits.names,
    isForServers: authority.limits.allowsPurpose('serverAuth'),
    defaultPurposes: (authority.leafPolicy.purposes ?? LEAF_PURPOSES).map((name) => OID[name]),
    isForMail: authority.limits.allowsPurpose(MAIL_PURPOSE),
  };
}
