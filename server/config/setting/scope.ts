// Says of every setting whether the nodes of a cluster must share it.
// Invariant: each setting is in exactly one list, which scope.test.ts checks. A setting is shared
// if a difference would change what clients get, or which rules apply to them, from node to node.

import { SCHEMA } from './schema.ts';
import { isSection, type SettingTable } from './setting.ts';

/** By section. `*` stands for each entry of a section that can be repeated. */
type Table = {
  readonly [section: string]: { readonly shared?: string; readonly perNode?: string };
};

const ACCOUNT_POLICY = 'allowed_names denied_names orders_per_account profile';

const SCOPES: Table = {
  '': { shared: 'base_url former_base_urls', perNode: 'listen_addr ca_listen_addr' },
  database: { perNode: 'url password max_connections require_tls' },
  'ca.*': {
    shared: `id is_default require_profile validity_days crl_url ocsp_url crl_next_update_secs
      caa_identities`,
    // The second line only applies when a CA certificate is created.
    perNode: `key_file key_password_file require_encrypted_key cert_file root_key_file root_cert_file
      key_type ca_validity_years common_name organization name_constraints`,
  },
  server: {
    shared: `order_expiry_secs authz_expiry_secs max_body_bytes validation_retry_secs
      challenge_types allow_subdomain_auth star_max_duration_secs star_min_lifetime_secs
      http_validation_port tls_alpn_validation_port http_validation_allow_private_ips
      validation_networks external_account_required eab_keys shared_eab_keys terms_of_service_url
      website_url caa_identities ari_retry_after_secs ari_explanation_url`,
    perNode: `keep_alive_secs dns_resolver_addr validation_proxy validation_proxy_bypass
      audit_log_file audit_syslog trusted_proxies
      cluster_secret_file shutdown_delay_secs`,
  },
  admin: {
    perNode: `listen_addr bootstrap_operator_name bootstrap_operator_cert_file
      bootstrap_operator_key_file session_ttl_secs session_lock_secs max_failed_auth
      lockout_duration_secs`,
  },
  tls: { perNode: 'enabled cert_file key_file protocols' },
  'tls.client_auth': { shared: 'required', perNode: 'ca_files' },
  outbound: { perNode: 'cert_file key_file client_cert_for' },
  gossip: {
    shared: 'tombstone_ttl_secs ownership_ttl_secs durability',
    perNode: `peers discovery listen_addr advertise_url interval_secs fan_out
      clock_skew_tolerance_secs gossip_envelope_max_age_secs`,
  },
  mtc: {
    shared: 'enabled trust_anchor_id',
    perNode: 'checkpoint_interval_secs landmark_interval_secs',
  },
  'mtc.signing_key': { perNode: 'key_file key_type' },
  'mtc.cosigners.*': { perNode: 'url cosigner_id_cert_pem trust_anchor_id' },
  'profiles.providers.*': { shared: 'type' },
  'profiles.providers.*.profiles.*': {
    shared: `description ca validity_days validity_secs revocation key_usage eku allowed_key_types
      allowed_identifiers allowed_bindings allowed_accounts`,
  },
  'profiles.providers.*.profiles.*.subject': {
    shared: 'common_name organization organizational_unit country state locality',
  },
  policy: { shared: `${ACCOUNT_POLICY} orders_per_name orders_per_address accounts_per_address` },
  'policy.bindings.*': { shared: ACCOUNT_POLICY },
  'policy.accounts.*': { shared: ACCOUNT_POLICY },
  // The roots are compared by the certificates in the files, and not by their paths.
  attestation: { shared: 'devices apple_roots step_roots tpm_roots' },
  email_challenge: {
    shared: 'domains from_address reply_to authserv_id mails_per_mailbox mails_per_account',
    perNode: 'smtp_url',
  },
  // Any one node sends the notifications for the whole cluster.
  notices: {
    shared: 'webhook_url webhook_format webhook_token mail_from mail_to',
    perNode: 'smtp_url',
  },
  log: { perNode: 'level format' },
  debug: { perNode: 'record_dir unlimited_starts' },
};

/** Full names, such as `server.challenge_types` and `ca.*.validity_days`. */
export const SHARED_SETTINGS: readonly string[] = namesOf('shared');
export const PER_NODE_SETTINGS: readonly string[] = namesOf('perNode');

/** The full name of every setting in the schema. */
export function allSettings(keys: SettingTable = SCHEMA, prefix = ''): readonly string[] {
  return Object.entries(keys).flatMap(([key, setting]) => {
    if (!isSection(setting)) return [prefix + key];
    return allSettings(setting.keys, `${prefix}${key}.${setting.type === 'section' ? '' : '*.'}`);
  });
}

function namesOf(scope: 'shared' | 'perNode'): readonly string[] {
  return Object.entries(SCOPES).flatMap(([section, scopes]) => {
    const keys = scopes[scope]?.split(/\s+/) ?? [];
    return keys.map((key) => (section === '' ? key : `${section}.${key}`));
  });
}
