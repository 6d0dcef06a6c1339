// Settings of the Rust implementation of Akamu that this one lacks, each with its equivalent here.
// Invariant: a value is ignored only if that grants nothing more than it does there. Otherwise the
// advice names a replacement, and never suggests simply dropping a restriction.

import { DAY_MS } from '../../core/lib/time.ts';
import { isTable } from './check.ts';
import type { Config } from './setting/config.ts';

export interface RustSetting {
  /** What to use here. */
  readonly advice: string;
  /** Whether the file still loads with this value, with a warning. */
  readonly isIgnorable: (value: unknown, config: Config) => boolean;
}

type Section = { readonly [key: string]: RustSetting };

/** The limit of `enforce_validity_cap`. */
const VALIDITY_CAP_MS = 200 * DAY_MS;

const HASH = ignored('the hash algorithm is determined by key_type');
const BOOTSTRAP_KEY = ignored('the key is always ec:P-256');
const LOG_RETENTION = ignored('Akamu manages checkpoints and landmarks itself');
const KERBEROS_NAMES = replaced(
  'Kerberos and UPN names are not supported; order DNS or email names instead',
);
const OPERATOR_LOGIN = replaced(
  'replace Kerberos with tokens or client certificates: akamu operator create',
);
const ADMIN_CERTIFICATE = ignored('the admin listener gets its certificate from the default CA');
const PROFILE_SOURCE = replaced('define the profiles in this file, under type = "builtin"');
const PROFILE_URL = replaced('set it in [[ca]], or set revocation = false to omit both URLs');
const ACCOUNT_LIST = 'list the permitted accounts in allowed_accounts or allowed_bindings (EAB)';
const LINTER = replaced('linting is always on; restrict keys with allowed_key_types in a profile');
const ONION = off('.onion names are not supported');
const DELEGATION =
  'delegation (RFC 9115) is not supported; STAR orders are: star_max_duration_secs';
const PKCS12 = replaced(
  'use bootstrap_operator_cert_file and bootstrap_operator_key_file, which are PEM',
);

/** By section, where `*` is any name. */
export const RUST_SETTINGS: { readonly [section: string]: Section } = {
  '': {
    crdt_db_url: ignored('replicated records are kept in [database]'),
    delegation_upstream: replaced(DELEGATION),
    linter: LINTER,
    tkauth: {
      advice: 'authority tokens (RFC 9447) are not supported; authenticate clients with EAB keys',
      isIgnorable: (value) => isTable(value) && value['enabled'] !== true,
    },
  },
  ca: {
    default_linter: LINTER,
    enforce_validity_cap: {
      advice: 'keep validity_days at 200 or less, in each [[ca]] and profile',
      isIgnorable: (value, config) => value === false || isWithinCap(config),
    },
    hash_alg: HASH,
    mtc: replaced('use [mtc], which has one issuance log for all CAs'),
    signer: {
      advice: 'Dogtag is not supported; use an intermediate from it in key_file and cert_file',
      isIgnorable: (value) => isTable(value) && value['type'] === 'local',
    },
  },
  server: {
    account_scope: only(
      'server',
      'all CAs share accounts; to separate them, give each CA a profile with allowed_bindings',
    ),
    allow_certificate_get: off(DELEGATION),
    delegation_enabled: off(DELEGATION),
    dns_dot_server_name: replaced(
      'point dns_resolver_addr at a local resolver that forwards over TLS, such as Unbound',
    ),
    dns_persist01_resolver_addr: replaced('use dns_resolver_addr, which applies to all challenges'),
    dns_persist_issuer_domains: replaced(
      'add "dns-persist-01" to challenge_types; its issuer names are caa_identities, or else ' +
        'the host in base_url',
    ),
    eab_master_secret: replaced('use eab_keys, or create EAB keys with: akamu eab create'),
    gssapi: replaced('replace Kerberos with external_account_required = true and EAB keys'),
    in_band_onion_caa: ONION,
    profiles: replaced('define each profile in [profiles.providers.local.profiles.NAME]'),
    star_allow_certificate_get: only(
      true,
      'each STAR order chooses for itself; to prevent that, leave star_max_duration_secs unset',
    ),
    tor_connectivity_enabled: ONION,
    validate_dnssec: off(
      'point dns_resolver_addr at a resolver that validates DNSSEC, which replaces this setting',
    ),
    webui: ignored('the web console is always served on listen_addr in [admin]'),
  },
  admin: {
    audit_alarm_action: only('syslog', 'Akamu never halts; alert on the events in audit_syslog'),
    audit_alarm_threshold: ignored('alert on the events in audit_syslog'),
    audit_max_events: ignored('the audit log has a fixed size; audit_log_file keeps everything'),
    audit_max_rows: ignored('the audit log has a fixed size; audit_log_file keeps everything'),
    audit_overflow: only(
      'drop_oldest',
      'Akamu never halts; keep every entry with audit_log_file or audit_syslog in [server]',
    ),
    auth_rate_limit: replaced('replace it with max_failed_auth and lockout_duration_secs'),
    bootstrap_key_type: BOOTSTRAP_KEY,
    bootstrap_operator_gssapi_principal: OPERATOR_LOGIN,
    bootstrap_operator_pkcs12_file: PKCS12,
    bootstrap_operator_pkcs12_password: PKCS12,
    ca_certs: replaced(
      "register each operator's certificate instead: akamu operator create --certificate",
    ),
    cert_file: ADMIN_CERTIFICATE,
    gssapi: OPERATOR_LOGIN,
    key_file: ADMIN_CERTIFICATE,
  },
  tls: {
    bootstrap_key_type: BOOTSTRAP_KEY,
    server_name: ignored('the server certificate uses the hostname in base_url'),
  },
  'tls.client_auth': {
    allow_post_quantum: only(true, 'list only CAs that issue the permitted key types in ca_files'),
    max_chain_depth: replaced('list the issuing CAs in ca_files, instead of their root'),
    minimum_rsa_modulus: replaced('list only CAs that enforce this key size in ca_files'),
    profile: only('rfc5280', 'chains are checked by RFC 5280; list the trusted CAs in ca_files'),
  },
  mtc: {
    checkpoint_retention_count: LOG_RETENTION,
    hash_alg: only('sha256', 'the issuance log always uses SHA-256'),
    log_number: ignored('Akamu numbers its logs itself'),
    log_path: ignored('the issuance log is kept in the database'),
    max_active_landmarks: LOG_RETENTION,
    tree_minimum_index: ignored('the issuance log has no such setting'),
  },
  'mtc.signing_key': { hash_alg: HASH },
  email_challenge: {
    enabled: only(true, 'email certificates are issued only for the domains listed in domains'),
    send_script: replaced('send challenges through a mail server, with smtp_url'),
    send_script_timeout_secs: ignored('challenges are sent through smtp_url'),
    webhook_hmac_secret: replaced(
      'deliver replies with akamu mail-reply, which authenticates as an operator',
    ),
  },
  profiles: { refresh_interval_secs: ignored('profiles are read from this file, on each reload') },
  'profiles.providers.*': { ldap: PROFILE_SOURCE, profile_dir: PROFILE_SOURCE },
  'profiles.providers.*.profiles.*': {
    auth_hook: replaced(`${ACCOUNT_LIST}, and their names in allowed_identifiers`),
    auth_hook_timeout_secs: ignored('no hook is run'),
    ca_ids: replaced('replace it with ca = "ID", and define one profile for each CA'),
    certificate_policies: replaced(
      'profiles cannot set policy OIDs; tell certificates apart by eku, subject or ca',
    ),
    crl_url: PROFILE_URL,
    dogtag_profile_id: ignored('Dogtag is not supported'),
    hash_alg: HASH,
    identifier_match: only('all', 'every name must match; add patterns to allowed_identifiers'),
    inject_account_kpn: off(KERBEROS_NAMES.advice),
    issue_as: only('x509', 'enable [mtc], and have clients request the built-in profile "mtc"'),
    kpn_san_templates: KERBEROS_NAMES,
    linter: LINTER,
    ms_upn_san_template: KERBEROS_NAMES,
    ocsp_url: PROFILE_URL,
    require_account_grant: off(`${ACCOUNT_LIST} instead; without them, any account can use it`),
    trust_jwks_urls: replaced(`authority tokens are not supported; ${ACCOUNT_LIST}`),
  },
};

function ignored(advice: string): RustSetting {
  return { advice, isIgnorable: () => true };
}

function replaced(advice: string): RustSetting {
  return { advice, isIgnorable: () => false };
}

/** Ignorable only with the value that describes what Akamu does anyway. */
function only(same: string | boolean, advice: string): RustSetting {
  return { advice, isIgnorable: (value) => value === same };
}

function off(advice: string): RustSetting {
  return only(false, advice);
}

function isWithinCap({ ca, profiles }: Config): boolean {
  const all = [...profiles.providers.values()].flatMap((each) => [...each.profiles.values()]);
  const lifetimesMs = [
    ...ca.map(({ validityDays }) => validityDays * DAY_MS),
    ...all.map(({ validitySecs, validityDays = 0 }) => {
      return validitySecs === undefined ? validityDays * DAY_MS : validitySecs * 1000;
    }),
  ];
  return lifetimesMs.every((lifetimeMs) => lifetimeMs <= VALIDITY_CAP_MS);
}
