// The settings for CAs and profiles that only Akamu's Rust implementation has.

import { DAY_MS } from '../../../../core/lib/time.ts';
import { isTable } from '../../../config/check.ts';
import type { Config, RustSettings } from '../../../config/config.ts';
import { ignored, off, only, replaced } from '../../../config/rust-settings.ts';
import { profilesIn, validitySecsOf } from './profiles.ts';

/** The limit of `enforce_validity_cap`. */
const VALIDITY_CAP_MS = 200 * DAY_MS;

const HASH = ignored('the hash algorithm is determined by key_type');
const KERBEROS_NAMES = replaced(
  'Kerberos and UPN names are not supported; order DNS or email names instead',
);
const PROFILE_SOURCE = replaced('define the profiles in this file, under type = "builtin"');
const PROFILE_URL = replaced('set it in [[ca]], or set revocation = false to omit both URLs');
const ACCOUNT_LIST = 'list the permitted accounts in allowed_accounts or allowed_bindings (EAB)';
const LINTER = replaced('linting is always on; restrict keys with allowed_key_types in a profile');

export const RUST_SETTINGS: RustSettings = {
  '': { linter: LINTER },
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

function isWithinCap(config: Config): boolean {
  const lifetimesMs = [
    ...config.ca.map(({ validityDays }) => validityDays * DAY_MS),
    ...profilesIn(config).map(({ profile }) => validitySecsOf(profile, 0) * 1000),
  ];
  return lifetimesMs.every((lifetimeMs) => lifetimeMs <= VALIDITY_CAP_MS);
}
