// A node in which no two paths, files or numbers are the same, for tests of what moves to another
// host. A value that ends up in the wrong place, or comes from the wrong host, then shows.
// Invariant: it has a file for every path setting of the schema.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { createCas, enter, put } from '../cli/testing/node-directory.ts';
import type { Config } from '../config/config.ts';
import { fileSettings } from '../config/file-settings.ts';
import { isSection, type SettingTable } from '../config/setting/setting.ts';
import { tomlOf, type Written } from '../config/testing/settings.ts';
import { loadConfig, SCHEMA } from './config.ts';

export type BySetting = Readonly<Record<string, string>>;

const CA_FILES = ['key_file', 'cert_file', 'root_key_file', 'root_cert_file', 'key_password_file'];
const FILES = [
  ...[0, 1].flatMap((n) => [
    ...CA_FILES.map((key) => `ca.${n}.${key}`),
    `ca.0.next_key_files.${n}`,
    `tls.client_auth.ca_files.${n}`,
    `mtc.cosigners.${n}.cosigner_id_cert_pem`,
    ...['apple', 'step', 'tpm'].map((format) => `attestation.${format}_roots.${n}`),
    `tokens.ci${n}.jwks_file`,
    `server.eab_keys.fleet${n}.file`,
  ]),
  ...['tls', 'outbound'].flatMap((section) => [`${section}.cert_file`, `${section}.key_file`]),
  'admin.bootstrap_operator_cert_file',
  'admin.bootstrap_operator_key_file',
  'mtc.signing_key.key_file',
  'server.cluster_secret_file',
  'server.audit_log_file',
];
const DIRECTORIES = ['server.journal_dir', 'debug.record_dir'];

/** What those settings need in order to be valid. */
const REQUIRED: Written = Object.assign(
  { 'ca.0.is_default': true, 'mtc.enabled': true, 'mtc.trust_anchor_id': '32473.1' },
  { 'tls.client_auth.required': false, 'profiles.providers.local.type': 'builtin' },
  ...[0, 1].map((n) => ({
    [`ca.${n}.id`]: ['main', 'lab'][n],
    [`ca.${n}.require_profile`]: false,
    [`mtc.cosigners.${n}.url`]: `https://witness${n}.test`,
    [`mtc.cosigners.${n}.trust_anchor_id`]: `32473.${n + 2}`,
    [`profiles.providers.local.profiles.ci${n}`]: {
      description: `CI ${n}`,
      allowed_identifiers: ['uri:.+'],
    },
    [`tokens.ci${n}.issuer`]: `https://issuer${n}.test`,
    [`tokens.ci${n}.audience`]: `audience${n}`,
    [`tokens.ci${n}.names`]: ['uri:spiffe://ci.test/{repo:path}'],
    [`tokens.ci${n}.claims`]: { owner: `owner${n}` },
  })),
);

/** Returns its argument, after asserting that no value occurs twice in it, at any depth. */
export function distinct<const T extends object>(values: T): T {
  const leaves = (value: unknown): string[] =>
    typeof value === 'object' ? Object.values(value!).flatMap(leaves) : [String(value)];
  const repeated = leaves(values).filter((each, index, all) => all.indexOf(each) !== index);
  assert.equal(repeated, [], 'the values of this fixture must all differ');
  return values;
}

/** The paths share their last part, as `key.pem` often does, so that they clash if they are flattened. */
export function pathsOn(host: string): BySetting {
  const settings = [...FILES, ...DIRECTORIES];
  const named = settings.map((each) => each.replace(/\.\w*\d\b/g, ''));
  const missing = pathSettings(SCHEMA.keys).filter((each) => !named.includes(each));
  assert.equal(missing, [], 'the fixture must have every path setting');
  return Object.fromEntries(settings.map((each) => [each, `${host}-${each}/${host}`]));
}

/** Its admin listener is a socket that does not exist, so commands find the node stopped. */
export function configOn(host: string, ...changes: readonly Written[]): string {
  const own = {
    'database.url': `sqlite://${host}-database/${host}`,
    'admin.listen_addr': `unix:${join(tempDir(), 'none.sock')}`,
  };
  return tomlOf(REQUIRED, own, pathsOn(host), ...changes);
}

/** Enters a new directory with the host's config file and files. Only the CAs' own files are real. */
export function createHost(directory: string, host: string, ...changes: readonly Written[]) {
  enter(directory, { 'akamu.toml': configOn(host, ...changes) });
  const paths = pathsOn(host);
  const isOfCa = (setting: string) => /^ca\..\.(?:root_)?(?:key|cert)_file$/.test(setting);
  const contentOf = (setting: string) =>
    setting.includes('eab_keys')
      ? Buffer.alloc(32, setting.slice(-11)).toString('base64url')
      : `the file of ${setting}`;
  for (const setting of FILES) if (!isOfCa(setting)) put({ [paths[setting]!]: contentOf(setting) });
  createCas();
  return distinct(contentsIn());
}

export function configIn(file = 'akamu.toml'): Config {
  const loaded = loadConfig(file, 'none');
  assert.ok(loaded.ok, JSON.stringify(loaded));
  return loaded.config;
}

/** The content of each existing file that a config file names, except the database. */
export function contentsIn(file?: string): BySetting {
  const all = fileSettings(configIn(file)).map(({ path, file }) => [path.join('.'), file] as const);
  const present = all.filter(([setting, file]) => FILES.includes(setting) && existsSync(file));
  return Object.fromEntries(
    present.map(([setting, file]) => [setting, readFileSync(file, 'utf8')]),
  );
}

export function without(values: BySetting, ...settings: readonly RegExp[]): BySetting {
  const isKept = (setting: string) => !settings.some((pattern) => pattern.test(setting));
  return Object.fromEntries(Object.entries(values).filter(([setting]) => isKept(setting)));
}

export function only(values: BySetting, settings: RegExp): BySetting {
  return Object.fromEntries(Object.entries(values).filter(([setting]) => settings.test(setting)));
}

function pathSettings(keys: SettingTable): readonly string[] {
  return Object.entries(keys).flatMap(([key, setting]) => {
    if (isSection(setting)) return pathSettings(setting.keys).map((inner) => `${key}.${inner}`);
    return 'format' in setting && ['path', 'key-location'].includes(setting.format) ? key : [];
  });
}
