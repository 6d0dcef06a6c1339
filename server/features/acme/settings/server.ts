// ACME's settings in [server], and the list of all its sections and checks.
// Invariant: every default is valid and safe to start with.

import { issuerNames } from '../../../../core/features/acme/authorizations/persistent-record.ts';
import { CHALLENGE_TYPES } from '../../../../core/features/acme/contract/validation.ts';
import { parseNetwork } from '../../../../core/lib/names/ip-network.ts';
import { widensPolicy } from '../../../../io/http/address-policy.ts';
import { quote } from '../../../../io/printable.ts';
import type { Config, Settings } from '../../../config/config.ts';
import { ALLOWLIST, UNLESS_DEFAULT, UPPER_LIMIT } from '../../../config/setting/restriction.ts';
import type { SettingTable, Values } from '../../../config/setting/setting.ts';
import { type Violation, violation } from '../../../config/violation.ts';
import { CHALLENGE_SECTIONS, emailErrors, emailWarnings } from './challenges.ts';
import { lostHeaderErrors } from './lost-headers.ts';
import { imposedProfileErrors, POLICY_SECTIONS } from './policy.ts';
import { CAA_CHECKS } from './restrictions.ts';
import { RUST_SETTINGS } from './rust.ts';

const EXPIRY = {
  type: 'integer',
  scope: 'cluster',
  reloadable: true,
  restricts: UPPER_LIMIT,
  unit: 'seconds',
  min: 60,
  max: 2592000,
  default: 86400,
} as const;
const PORT = { type: 'integer', scope: 'cluster', unit: 'port', min: 1, max: 65535 } as const;
const PUBLISHED_URL = {
  type: 'text',
  scope: 'cluster',
  reloadable: true,
  format: 'url',
  optional: true,
} as const;

const REQUESTS = {
  order_expiry_secs: {
    ...EXPIRY,
    doc: 'How long a client has to complete an order.',
    breaks: 'Allow enough time for DNS changes to propagate.',
  },
  authz_expiry_secs: {
    ...EXPIRY,
    doc: 'How long an authorization lasts, from its creation.',
    breaks: "Until it expires, a name's previous owner can still get certificates for it.",
  },
  max_body_bytes: {
    type: 'integer',
    scope: 'cluster',
    unit: 'bytes',
    min: 4096,
    max: 1048576,
    default: 65536,
    doc: 'Maximum size of an ACME request. Does not apply to gossip.',
    breaks: 'Larger requests, such as those with very long CSRs, get HTTP 413.',
  },
} satisfies SettingTable;

const PROTOCOL = {
  validation_retry_secs: {
    type: 'integer',
    scope: 'cluster',
    reloadable: true,
    unit: 'seconds',
    min: 0,
    max: 3600,
    default: 60,
    doc:
      "How long to keep retrying a failed challenge, in case the client's DNS record or file " +
      'is slow to appear.',
    breaks: 'Most clients give up after 90 seconds.',
  },
  challenge_types: {
    type: 'choices',
    scope: 'cluster',
    reloadable: true,
    restricts: ALLOWLIST,
    values: CHALLENGE_TYPES,
    min: 1,
    default: ['http-01', 'dns-01', 'tls-alpn-01'],
    example: ['dns-01', 'dns-persist-01'],
    doc: 'Challenge types to offer to clients.',
    breaks:
      'Most clients support only http-01, dns-01 or tls-alpn-01. Wildcard certificates need ' +
      'a DNS challenge.',
  },
  allow_subdomain_auth: {
    type: 'flag',
    scope: 'cluster',
    reloadable: true,
    default: false,
    doc:
      'Let a client that has validated a domain by DNS order certificates for its subdomains ' +
      'without further challenges (RFC 9444).',
    breaks: 'This includes subdomains that other people run.',
  },
  star_max_duration_secs: {
    type: 'integer',
    scope: 'cluster',
    unit: 'seconds',
    min: 3600,
    max: 315360000,
    optional: true,
    example: 31536000,
    doc: 'Maximum duration of a STAR (auto-renewal) order (RFC 8739).',
    breaks:
      'Renewals continue for this long even if the name changes owner. If unset, STAR is disabled.',
  },
  star_min_lifetime_secs: {
    type: 'integer',
    scope: 'cluster',
    unit: 'seconds',
    min: 600,
    max: 31536000,
    default: 86400,
    doc: 'Shortest certificate lifetime that a STAR order may request.',
    breaks: 'With very short lifetimes, each order generates hundreds of certificates.',
  },
  http_validation_port: {
    ...PORT,
    default: 80,
    doc: 'Port to connect to for http-01 challenges. RFC 8555 §8.3 requires 80.',
    breaks:
      'Other ports are weaker proof of control, and clients do not listen on them by default.',
  },
  tls_alpn_validation_port: {
    ...PORT,
    default: 443,
    doc: 'Port to connect to for tls-alpn-01 challenges. RFC 8737 §3 requires 443.',
    breaks:
      'Other ports are weaker proof of control, and clients do not listen on them by default.',
  },
  http_validation_allow_private_ips: {
    type: 'flag',
    scope: 'cluster',
    reloadable: true,
    default: false,
    doc: 'Allow validation to connect to any private, loopback or link-local address.',
    breaks:
      'Clients can then make the CA send requests into your internal network. To allow only ' +
      'some networks, use validation_networks instead.',
  },
  validation_networks: {
    type: 'texts',
    scope: 'cluster',
    reloadable: true,
    format: 'network',
    min: 0,
    max: 256,
    default: [],
    example: ['10.0.0.0/8', 'fd00::/8'],
    doc: 'Private networks that validation may connect to. Public addresses are always allowed.',
    breaks:
      'Hosts in other private networks fail validation. Clients can make the CA send ' +
      'requests to any network listed here.',
  },
  validation_proxy: {
    type: 'text',
    scope: 'node',
    format: 'proxy-url',
    optional: true,
    example: 'http://proxy.example.com:3128',
    doc: 'HTTP proxy for http-01 and tls-alpn-01. The URL may include a user name and password.',
    breaks:
      'It must allow CONNECT to the validation ports. Akamu still resolves names itself, and ' +
      'applies validation_networks.',
  },
  validation_proxy_bypass: {
    type: 'texts',
    scope: 'node',
    format: 'network',
    min: 0,
    max: 256,
    default: [],
    example: ['10.1.0.0/16'],
    doc: 'Networks that validation connects to directly instead of through validation_proxy.',
  },
  dns_resolver_addr: {
    type: 'texts',
    scope: 'node',
    format: 'resolver-address',
    min: 1,
    max: 4,
    orSingle: true,
    optional: true,
    example: ['10.0.0.53:53', '10.0.1.53:53'],
    doc: 'DNS server for challenge and CAA lookups, or a list of servers to try in order.',
    breaks:
      'Each must resolve every name that you issue certificates for. If unset, the system ' +
      'resolver is used.',
  },
  external_account_required: {
    type: 'flag',
    scope: 'cluster',
    reloadable: true,
    restricts: { ...UNLESS_DEFAULT, consequence: 'new accounts would no longer need an EAB key' },
    default: false,
    doc: 'Require an EAB key (external account binding, RFC 8555 §7.3.4) to register an account.',
    breaks: 'Create keys with `akamu eab create`, or list them in eab_keys.',
  },
  default_client_auth: {
    type: 'flag',
    scope: 'cluster',
    reloadable: true,
    optional: true,
    example: false,
    doc: 'Add clientAuth to the ACME certificates of hosts that use no profile. Off if unset.',
    breaks: 'If true, every ACME client gets into any VPN or mTLS server that trusts this CA.',
  },
  eab_keys: {
    type: 'text-map',
    scope: 'cluster',
    reloadable: true,
    nameFormat: 'key-identifier',
    format: 'hmac-key',
    max: 10000,
    default: {},
    example: { 'client-1': 'ZXhhbXBsZS1vbmx5LWRvLW5vdC11c2UtdGhpcy1rZXk' },
    doc: 'EAB keys, as key ID = HMAC key in base64url. Each key can register one account.',
  },
  shared_eab_keys: {
    type: 'texts',
    scope: 'cluster',
    reloadable: true,
    format: 'key-identifier',
    min: 0,
    max: 10000,
    default: [],
    example: ['fleet'],
    doc:
      'IDs of the keys in eab_keys that can register any number of accounts, such as a fleet ' +
      'of hosts.',
    breaks: 'Anyone who obtains a shared key can register until you revoke it.',
  },
  terms_of_service_url: {
    ...PUBLISHED_URL,
    example: 'https://ca.example.com/terms',
    doc: 'Terms of service URL to publish in the ACME directory.',
    breaks: 'If set, clients must agree to the terms to register.',
  },
  website_url: {
    ...PUBLISHED_URL,
    example: 'https://ca.example.com',
    doc: 'Website URL to publish in the ACME directory.',
  },
  caa_identities: {
    type: 'texts',
    scope: 'cluster',
    reloadable: true,
    restricts: CAA_CHECKS,
    format: 'domain',
    min: 0,
    max: 16,
    default: [],
    example: ['ca.example.com'],
    doc: 'Domain names that identify this CA in CAA records (RFC 8659). If empty, CAA is not checked.',
    breaks: 'A domain whose CAA records list none of these names gets no certificates.',
  },
  ari_retry_after_secs: {
    type: 'integer',
    scope: 'cluster',
    reloadable: true,
    unit: 'seconds',
    min: 60,
    max: 604800,
    default: 21600,
    doc: 'How often clients should poll for renewal information (ARI, RFC 9773 §4.3).',
    breaks: 'With a long interval, clients are slow to notice that they should renew early.',
  },
  ari_explanation_url: {
    ...PUBLISHED_URL,
    example: 'https://ca.example.com/renewal',
    doc: 'Web page that explains why early renewal is suggested (RFC 9773 §4.2).',
  },
} satisfies SettingTable;

declare module '../../../config/config.ts' {
  interface ServerConfig extends Values<typeof REQUESTS>, Values<typeof PROTOCOL> {}
}

export const settings: Settings = {
  groups: [
    { order: 60, keys: { ...POLICY_SECTIONS, ...CHALLENGE_SECTIONS } },
    { section: 'server', order: 10, keys: REQUESTS },
    { section: 'server', order: 30, keys: PROTOCOL },
  ],
  errors: [eabKeyErrors, issuerNameErrors, imposedProfileErrors, emailErrors],
  warnings: [networkWarnings, emailWarnings],
  reloadErrors: lostHeaderErrors,
  rustSettings: RUST_SETTINGS,
};

/** The key in the example file is public. */
function eabKeyErrors({ server }: Config): readonly Violation[] {
  const examples = Object.values(PROTOCOL.eab_keys.example);
  const known = [...server.eabKeys].flatMap(([kid, key]) => {
    if (!examples.includes(key)) return [];
    const fix = "generate one with: openssl rand -base64 32 | tr '+/' '-_' | tr -d '='";
    return violation(
      [['server', 'eab_keys', kid]],
      'this is the example key, which is public',
      fix,
    );
  });
  const unknown = server.sharedEabKeys.findIndex((kid) => !server.eabKeys.has(kid));
  if (unknown < 0) return known;
  const paths = [
    ['server', 'shared_eab_keys', unknown],
    ['server', 'eab_keys'],
  ];
  const message = `there is no EAB key with the ID ${quote(server.sharedEabKeys[unknown]!)}`;
  return [{ paths, message, fix: 'add it to [server.eab_keys], or correct the ID' }, ...known];
}

/** Checks the issuer names by which dns-persist-01 records identify the CA. */
function issuerNameErrors({ server, ca, baseUrl, formerBaseUrls }: Config): readonly Violation[] {
  const identities = ca.find(({ isDefault }) => isDefault)?.caaIdentities ?? [];
  const isNamed = issuerNames(identities, [baseUrl, ...formerBaseUrls]).length > 0;
  if (isNamed || !server.challengeTypes.includes('dns-persist-01')) return [];
  return violation(
    [['server', 'challenge_types'], ['server', 'caa_identities'], ['base_url']],
    'dns-persist-01 needs a domain name that identifies the CA',
    'set caa_identities in [server], or use a hostname in base_url',
  );
}

function networkWarnings({ server }: Config): readonly Violation[] {
  const { validationNetworks, httpValidationAllowPrivateIps } = server;
  const list = ['server', 'validation_networks'];
  const all = ['server', 'http_validation_allow_private_ips'];
  if (httpValidationAllowPrivateIps && validationNetworks.length > 0) {
    const message = 'all private addresses are allowed, so validation_networks has no effect';
    const fix = 'remove http_validation_allow_private_ips';
    return [{ paths: [all, list], message, fix }];
  }
  return validationNetworks.flatMap((text, index) => {
    if (widensPolicy(parseNetwork(text)!)) return [];
    const message = `${quote(text)} has no effect: it contains no private addresses`;
    const fix =
      'remove it: public addresses are always allowed, and IPv4 networks must be in IPv4 notation';
    return violation([[...list, index]], message, fix);
  });
}
