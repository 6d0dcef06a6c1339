// The reference model for public resources: directories (RFC 8555 §7.1.1), the CA's certificates
// and CRLs, and the status of a certificate. sim/features/revocation checks the contents of the last two.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import type { CaPolicy } from '../../../../core/features/ca/policy.ts';
import { fromBase64 } from '../../../../core/lib/bytes.ts';
import { formatTime } from '../../../../core/lib/time.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { ANYTHING } from '../../../check/difference.ts';
import { configuredId } from '../configured-id.ts';
import { BASE_URL } from '../policy.ts';
import { issued } from './revocation.ts';
import type { Document, Exchange } from './types.ts';

const { keyCompromise, cACompromise } = REVOCATION_REASONS;
const CA_PATH = /^\/ca\/(?:([^/]+)\/)?(status\/\w+|[^/]+)$/;
const NO_CACHE = { 'Cache-Control': 'no-cache' };

/** `missing` if it must not be found; undefined if the target is none of these, or may be either. */
export function publicDocument(exchange: Exchange): Document | 'missing' | undefined {
  if (exchange.route === 'directory') return directory(exchange);
  const { cas } = exchange.policy;
  const [, id, file] = CA_PATH.exec(exchange.web.target) ?? [];
  if (file === undefined) return undefined;
  const named = cas.find((each) => (id === undefined ? !each.successorOf : each.id === id));
  if (named === undefined) return 'missing';
  // Certificates name a root by its CA, so the paths without one follow the current root.
  const ca = id === undefined && /^(?:root|chain)/.test(file) ? cas[0] : named;
  const chain = blocksOf(ca.chainPem);
  const roots = blocksOf(ca.rootPem);
  switch (file) {
    case 'chain':
      return stored(ca.chainPem, 'pem-certificate-chain');
    case 'root':
      return stored(ca.rootPem, 'x-pem-file');
    case 'roots': {
      const keys = cas.filter((each) => (each.successorOf ?? each.id) === named.id);
      const all = keys.flatMap(({ rootPem, alternate }) => [rootPem, alternate?.rootPem ?? '']);
      return stored([...new Set(all)].join(''), 'x-pem-file');
    }
    case 'issuer.cer':
      return stored(fromBase64([...chain, ...roots][0]!), 'pkix-cert');
    case 'parent.cer': {
      const [issuing, cross] = blocksOf(ca.alternate?.chainPem ?? '');
      const parent = chain[1] ?? (issuing === chain[0] ? cross : undefined) ?? roots.at(-1)!;
      return stored(fromBase64(parent), 'pkix-cert');
    }
    case 'root.cer':
      return stored(fromBase64(roots.at(-1)!), 'pkix-cert');
    case 'root.crl':
      return ca.rootListDer ? stored(fromBase64(ca.rootListDer), 'pkix-crl') : 'missing';
    case 'crl':
      return crl(ANYTHING, 'pkix-crl');
    case 'crl.pem':
      return crl(crlsOf(ca, exchange), 'x-pem-file');
    default:
      return file.startsWith('status/') ? status(ca, file.slice(7), exchange) : 'missing';
  }
}

function directory({ policy, scope = {} }: Exchange): Document | 'missing' {
  const isInScope = (id: string) => scope.ca === undefined || scope.ca === configuredId(id);
  const offered = [...(policy.profiles ?? [])].filter(([name, { terms }]) => {
    return (scope.profile ?? name) === name && isInScope(terms.ca);
  });
  const ca = policy.cas.find(({ id }) => isInScope(id));
  if (ca === undefined || (scope.profile !== undefined && offered.length === 0)) return 'missing';
  const isIssuing = ca === policy.cas[0] || ca.issuesWithoutProfile || offered.length > 0;
  const { autoRenewal, challengeTypes } = policy;
  const meta = {
    termsOfService: policy.termsOfServiceUrl,
    website: policy.websiteUrl,
    caaIdentities: isIssuing ? ca.caaIdentities : undefined,
    issuerDomainNames: challengeTypes.includes('dns-persist-01')
      ? policy.cas[0].caaIdentities
      : undefined,
    externalAccountRequired: policy.externalAccountRequired,
    profiles:
      offered.length === 0
        ? undefined
        : Object.fromEntries(offered.map(([name]) => [name, `${BASE_URL}/#profile-${name}`])),
    'auto-renewal': autoRenewal && {
      'min-lifetime': autoRenewal.minLifetimeMs / 1000,
      'max-duration': autoRenewal.maxDurationMs / 1000,
      'allow-certificate-get': true,
    },
    subdomainAuthAllowed: policy.allowsSubdomains,
  };
  const base = `${BASE_URL}/acme`;
  const own = [base, scope.profile && 'profile', scope.profile, scope.ca].filter(Boolean).join('/');
  const body = {
    newNonce: `${base}/new-nonce`,
    newAccount: `${base}/new-account`,
    newOrder: `${own}/new-order`,
    newAuthz: `${own}/new-authz`,
    revokeCert: `${base}/revoke-cert`,
    keyChange: `${base}/key-change`,
    renewalInfo: `${base}/renewal-info`,
    meta,
  };
  return { body, headers: { 'Cache-Control': 'public, max-age=0, no-cache' } };
}

/** Leaves out serial numbers that were revoked without their certificate. */
function status(ca: CaPolicy, serial: string, { after, policy }: Exchange) {
  if (after('revoked-serial', serial.toLowerCase()) !== undefined) return undefined;
  const record = issued(after, serial.toLowerCase());
  if (record === undefined || certificateSpec(record).ca !== ca.id) return 'missing';
  const { notBeforeMs, notAfterMs } = certificateSpec(record);
  const own = CERTIFICATE.read(record, 'revocation');
  const ofIssuer = policy.issuers?.find(({ id }) => id === ca.id)?.compromise;
  // RFC 6960 §2.7: to a leaf, the keyCompromise of its issuer is a cACompromise.
  const inherited = ofIssuer?.reason === keyCompromise ? cACompromise : ofIssuer?.reason;
  const body = {
    status: (own ?? ofIssuer) ? 'revoked' : 'good',
    since: formatTime((own ?? ofIssuer)?.atMs ?? notBeforeMs),
    reason: 'compromise' in record.fields ? keyCompromise : (own?.reason ?? inherited),
    expires: formatTime(notAfterMs),
  };
  return { body, headers: NO_CACHE };
}

/** One CRL for each unexpired key of the CA, and one for each root that has signed one. */
function crlsOf({ id, successorOf = id }: CaPolicy, { policy, nowMs }: Exchange): RegExp {
  const all = policy.cas.filter((each) => (each.successorOf ?? each.id) === successorOf);
  const unexpired = all.filter(({ validUntilMs }) => nowMs < validUntilMs);
  const keys = unexpired.length > 0 ? unexpired : all;
  const count = keys.length + new Set(keys.flatMap(({ rootListDer }) => rootListDer ?? [])).size;
  return new RegExp(`^(?:-----BEGIN X509 CRL-----[^-]+-----END X509 CRL-----\n){${count}}$`);
}

function crl(body: unknown, type: string): Document {
  return { body, headers: { ...stored(body, type).headers, ETag: /^"[\w-]+"$/ } };
}

function stored(body: unknown, type: string): Document {
  return { body, headers: { ...NO_CACHE, 'Content-Type': `application/${type}` } };
}

/** The base64 of each PEM block. */
function blocksOf(pem: string): readonly string[] {
  const parts = pem.replaceAll('\n', '').split('-----');
  return parts.filter((_, at) => at % 4 === 2);
}
