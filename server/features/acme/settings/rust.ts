// The ACME settings that only Akamu's Rust implementation has.

import { isTable } from '../../../config/check.ts';
import type { RustSettings } from '../../../config/config.ts';
import { ignored, off, only, replaced } from '../../../config/rust-settings.ts';

const ONION = off('.onion names are not supported');
const DELEGATION =
  'delegation (RFC 9115) is not supported; STAR orders are: star_max_duration_secs';

export const RUST_SETTINGS: RustSettings = {
  '': {
    delegation_upstream: replaced(DELEGATION),
    tkauth: {
      advice: 'authority tokens (RFC 9447) are not supported; authenticate clients with EAB keys',
      isIgnorable: (value) => isTable(value) && value['enabled'] !== true,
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
  email_challenge: {
    enabled: only(true, 'email certificates are issued only for the domains listed in domains'),
    send_script: replaced('send challenges through a mail server, with smtp_url'),
    send_script_timeout_secs: ignored('challenges are sent through smtp_url'),
    webhook_hmac_secret: replaced(
      'deliver replies with akamu mail-reply, which authenticates as an operator',
    ),
  },
};
