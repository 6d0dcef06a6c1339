// The config file of the shared test node. It has two CAs, of which the default comes last, and no
// default value where another will do, so that code which ignores a setting or a CA fails its tests.
// installation.test.ts gives the reason for each default that remains.

import { join } from 'node:path';
import { parse, stringify, type TomlTable } from 'smol-toml';
import type { Config } from '../config/config.ts';
import { renderErrors } from '../config/error.ts';
import { readConfig } from './config.ts';

export const BASE_URL = 'https://acme.test';
/** The IDs of the default CA, and of the other one. */
export const [MAIN_CA, LAB_CA] = ['main', 'lab'];

const LAB = `
id = "${LAB_CA}"
require_profile = false
key_type = "ed25519"
validity_days = 31
ca_validity_years = 7
common_name = "Lab CA"
organization = "Example Lab"
crl_next_update_secs = 7200
`;

const MAIN = `
id = "${MAIN_CA}"
is_default = true
key_type = "ec:P-384"
validity_days = 80
ca_validity_years = 9
common_name = "Main CA"
organization = "Example Corp"
crl_next_update_secs = 129600
`;

const SETTINGS = `
base_url = "${BASE_URL}"
former_base_urls = ["https://old-acme.test"]

[server]
order_expiry_secs = 72000
authz_expiry_secs = 79200
max_body_bytes = 60000
keep_alive_secs = 500
shutdown_delay_secs = 2
validation_retry_secs = 50
challenge_types = ["http-01", "dns-01", "tls-alpn-01", "dns-account-01"]
allow_subdomain_auth = true
star_min_lifetime_secs = 43200
http_validation_port = 5002
tls_alpn_validation_port = 5001
validation_networks = ["198.51.100.0/24"]
ari_retry_after_secs = 14400
trusted_proxies = ["203.0.113.7"]

[admin]
bootstrap_operator_name = "founder"
session_ttl_secs = 3000
session_lock_secs = 720
max_failed_auth = 6
lockout_duration_secs = 1500

[policy]
denied_names = ["denied.test"]
`;

function withFiles(section: string, folder: string): TomlTable {
  const files = { key_file: join(folder, 'key.pem'), cert_file: join(folder, 'cert.pem') };
  return { ...parse(section), ...files };
}

/** The section of the other CA, for a config file that has only a default CA. */
export function labSection(directory: string): string {
  return stringify({ ca: [withFiles(LAB, join(directory, LAB_CA))] });
}

/**
 * The file of all members of a directory. `settings` continues the default CA's section, and
 * overrides the values above, as do the sections in `more`. Further CAs replace the other CA.
 */
export function configText(directory: string, settings = '', more = ''): string {
  const main = withFiles(MAIN, join(directory, 'ca'));
  const { ca, ...sections } = parse(`[[ca]]\n${settings}`);
  const [own, ...further] = ca as TomlTable[];
  const others = further.length > 0 ? further : [withFiles(LAB, join(directory, LAB_CA))];
  const file = parse(SETTINGS);
  for (const [name, section] of [sections, parse(more)].flatMap(Object.entries))
    file[name] = Object.assign({}, file[name], section);
  return stringify({ ...file, ca: [...others, { ...main, ...own }] });
}

export function configOf(directory: string, settings = ''): Config {
  const read = readConfig(configText(directory, settings), 'test');
  if (!read.ok) throw new Error(renderErrors(read.errors));
  return read.config;
}
