// The settings of [[ca]], and the files that are kept next to a CA's key.
// Invariant: there is at least one CA, and exactly one is the default.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { keyFolder } from '../../../../io/pki/signer/token-uri.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import type { Config, Settings } from '../../../config/config.ts';
import type { Path } from '../../../config/locate.ts';
import {
  ALLOWLIST,
  type Restriction,
  UNLESS_DEFAULT,
} from '../../../config/setting/restriction.ts';
import type { SettingTable, Values } from '../../../config/setting/setting.ts';
import { fileErrors, idErrors, validityErrors } from './checks.ts';
import {
  issuesWithoutProfile,
  lifetimeWarnings,
  NAME_PART,
  openCaWarnings,
  openedCaErrors,
  PROFILE_SECTIONS,
  profileErrors,
  profileWarnings,
  requireProfileErrors,
} from './profiles.ts';
import { RUST_SETTINGS } from './rust.ts';
import { usageWarnings } from './usages.ts';

/** The most entries in `name_constraints`. */
export const MAX_CONSTRAINTS = 64;

export const SECRET_FILE_NAME = 'cluster-secret.pem';

/** A list that the CA only inherited is guarded in [server]. */
const OWN_CAA: Restriction<readonly string[]> = {
  isLiftedBy: (deletion) => {
    const { before, after, current, loaded } = deletion;
    const isInherited =
      String(before) === String(current.server.caaIdentities) &&
      String(after) === String(loaded.server.caaIdentities);
    return !isInherited && ALLOWLIST.isLiftedBy(deletion);
  },
};

const OWN_NAME_PART = { ...NAME_PART, scope: 'node' } as const;
const STATE_PATH = { type: 'text', scope: 'node', use: 'state', format: 'path' } as const;
const CERTIFICATE_URL = { type: 'text', scope: 'cluster', format: 'url', optional: true } as const;
const KEY_LOCATION = { ...STATE_PATH, format: 'key-location' } as const;

const CA = {
  id: {
    type: 'text',
    scope: 'cluster',
    format: 'ca-id',
    default: 'default',
    doc: 'ID of this CA, used in URLs and logs. If you edit it, the former ID keeps working.',
    breaks: 'Orders and URLs refer to it.',
  },
  is_default: {
    type: 'flag',
    scope: 'cluster',
    derived: 'true for the only CA, or for the ID "default" if no other CA sets it',
    example: true,
    doc: 'Serve this CA at /acme/directory. Exactly one CA is the default.',
    breaks: 'It issues for clients that do not select a CA.',
  },
  require_profile: {
    type: 'flag',
    scope: 'cluster',
    optional: true,
    example: false,
    reloadable: true,
    doc:
      'For a CA other than the default: issue only through profiles. If false, /acme/ID/directory ' +
      'also offers the default certificate. Default: true if a profile names this CA.',
    breaks: 'Set it to true for a retired CA, which should only serve its CRL and OCSP.',
  },
  existing: {
    type: 'flag',
    scope: 'node',
    optional: true,
    example: true,
    reloadable: true,
    doc:
      'This CA has been created. If its key and certificate are missing, `akamu ca create` ' +
      'refuses to create a new root.',
  },
  key_file: {
    ...KEY_LOCATION,
    default: 'data/ca/key.pem',
    doc:
      'Private key of the intermediate CA, which signs certificates: a file, or a pkcs11: URI ' +
      'for a key in an HSM. `akamu ca create` generates it.',
    breaks: 'All nodes need the same key.',
  },
  next_key_files: {
    type: 'texts',
    scope: 'node',
    reloadable: true,
    format: 'key-location',
    min: 0,
    max: 64,
    default: [],
    example: ['data/ca/key-2.pem'],
    doc:
      'Keys that follow key_file, oldest first: files or pkcs11: URIs. `akamu ca renew --new-key` ' +
      'uses the last one instead of replicating a key. It takes over once every node has it.',
    breaks: 'Keep earlier keys in the list, because they sign their own CRLs.',
  },
  key_password_file: {
    type: 'text',
    scope: 'node',
    format: 'path',
    optional: true,
    example: '/run/secrets/ca-key-password',
    doc:
      'File with the password of the key files and the cluster secret. New keys are encrypted ' +
      'with it; for existing ones, run `akamu ca encrypt`. Default: that of the default CA, or ' +
      'else the systemd credential akamu-key-password, if there is one.',
    breaks: 'An encrypted key is lost if its password is.',
  },
  require_encrypted_key: {
    type: 'flag',
    scope: 'node',
    default: false,
    doc: 'Refuse to read or create an unencrypted key file for this CA.',
  },
  cert_file: {
    ...STATE_PATH,
    default: 'data/ca/cert.pem',
    doc: 'The intermediate CA certificate.',
    breaks:
      'The server does not start if it does not match key_file, or if only one of the two ' +
      'files exists.',
  },
  root_key_file: {
    ...KEY_LOCATION,
    derived: 'root-key.pem next to key_file',
    example: 'data/ca/root-key.pem',
    doc:
      'Private key of the root CA. It is not needed to issue certificates, so keep it ' +
      'offline until you run `akamu ca renew` or `akamu ca root-list`.',
    breaks: 'Anyone who has it can create a CA that your clients trust.',
  },
  root_cert_file: {
    ...STATE_PATH,
    derived: 'root.pem next to cert_file',
    example: 'data/ca/root.pem',
    doc: 'The root CA certificate, which clients add to their trust store.',
  },
  key_type: {
    type: 'choice',
    scope: 'node',
    values: KEY_TYPES,
    default: 'ec:P-256',
    doc: 'Key type for a new CA. An existing key is not changed.',
    breaks: 'Clients must support this type to verify certificates.',
  },
  validity_days: {
    type: 'integer',
    scope: 'cluster',
    unit: 'days',
    min: 1,
    max: 3650,
    default: 90,
    doc: 'Lifetime of issued certificates.',
    breaks:
      'Short lifetimes leave clients less time to renew; long ones keep a compromised or ' +
      'misissued certificate valid for longer.',
  },
  ca_validity_years: {
    type: 'integer',
    scope: 'node',
    unit: 'years',
    min: 1,
    max: 50,
    default: 10,
    doc: 'Lifetime of the intermediate CA certificate, set when the CA is created.',
    breaks: 'Renew it with `akamu ca renew` before it expires.',
  },
  common_name: {
    type: 'text',
    scope: 'node',
    format: 'operator-name',
    default: 'ACME Server CA',
    doc: 'Common name (CN) of the CA, set when the CA is created.',
    breaks: 'If a second CA has the same name, its ID is appended.',
  },
  organization: {
    type: 'text',
    scope: 'node',
    format: 'operator-name',
    default: 'ACME Server',
    doc: 'Organization (O) of the CA, set when the CA is created. If unset, it is that of the default CA.',
  },
  organizational_unit: {
    ...OWN_NAME_PART,
    example: 'IT',
    doc: 'Organizational unit (OU) of a new CA, and in `akamu ca csr` for a new key.',
  },
  country: {
    ...OWN_NAME_PART,
    format: 'country',
    example: 'DE',
    doc: 'Two-letter country code (C) of a new CA, and in `akamu ca csr` for a new key.',
  },
  state: {
    ...OWN_NAME_PART,
    example: 'Bavaria',
    doc: 'State or province (ST) of a new CA, and in `akamu ca csr` for a new key.',
  },
  locality: {
    ...OWN_NAME_PART,
    example: 'Munich',
    doc: 'Locality (L) of a new CA, and in `akamu ca csr` for a new key.',
  },
  name_constraints: {
    type: 'texts',
    scope: 'node',
    format: 'name-or-network',
    min: 0,
    max: MAX_CONSTRAINTS,
    default: [],
    example: ['example.com', '10.0.0.0/8'],
    doc:
      'The only domains (with their subdomains) and IP networks that the CA can certify, set ' +
      'when the CA is created. Clients enforce this, even if a CA key is stolen. If empty, there ' +
      'is no limit.',
    breaks: 'Adding a name later takes a new root CA. Include the host in base_url.',
  },
  crl_url: {
    ...CERTIFICATE_URL,
    example: 'http://acme.example.com/ca/default/crl',
    doc: 'CRL URL to include in every certificate.',
    breaks:
      'It cannot be changed in certificates already issued. Use http://, so that clients can ' +
      'fetch the CRL without verifying another certificate. If unset, the URL points to ' +
      'ca_listen_addr, if there is one.',
  },
  ocsp_url: {
    ...CERTIFICATE_URL,
    example: 'http://acme.example.com/ca/ocsp',
    doc: 'OCSP responder URL to include in every certificate.',
    breaks:
      'It cannot be changed in certificates already issued. Use http://, as for crl_url. If ' +
      'unset, certificates have no OCSP URL.',
  },
  crl_next_update_secs: {
    type: 'integer',
    scope: 'cluster',
    unit: 'seconds',
    min: 60,
    max: 31536000,
    default: 86400,
    doc: 'How long clients may cache a CRL (nextUpdate).',
    breaks:
      'Longer values delay revocations; shorter ones make clients more sensitive to CA downtime.',
  },
  caa_identities: {
    type: 'texts',
    scope: 'cluster',
    restricts: OWN_CAA,
    format: 'domain',
    min: 0,
    max: 16,
    derived: 'caa_identities in [server]',
    example: ['ca.example.com'],
    reloadable: true,
    doc: 'Domain names that identify this CA in CAA records. Overrides the [server] setting.',
  },
} satisfies SettingTable;

export const DEFAULT_SUBJECT: { readonly [type in 'CN' | 'O']: string } = {
  CN: CA.common_name.default,
  O: CA.organization.default,
};

const SECTIONS = {
  ca: {
    type: 'sections',
    min: 1,
    max: 16,
    doc: 'A certificate authority. Repeat this section to run several.',
    breaks: 'All nodes in a cluster need the same CAs.',
    keys: CA,
  },
} satisfies SettingTable;

const SERVER = {
  cluster_secret_file: {
    ...STATE_PATH,
    optional: true,
    example: '/var/lib/akamu/cluster-secret.pem',
    doc:
      'Where this node keeps the cluster secret. Default: cluster-secret.pem next to the CA key. ' +
      'Set it if that directory is read-only.',
  },
  journal_dir: {
    ...STATE_PATH,
    optional: true,
    example: '/mnt/journal/akamu',
    doc:
      'Where this node keeps its journal, which stops a restore from undoing revocations. Default: ' +
      'next to the cluster secret. Put it on a volume that is not restored with the database.',
  },
  forbid_key_replication: {
    type: 'flag',
    scope: 'cluster',
    reloadable: true,
    restricts: UNLESS_DEFAULT,
    default: false,
    doc:
      'Never replicate a CA key, even encrypted. New keys must then be in next_key_files on every ' +
      'node. Invitations and backups still contain key files.',
  },
} satisfies SettingTable;

export interface CaConfig extends Values<typeof CA> {}

declare module '../../../config/config.ts' {
  interface Config extends Values<typeof SECTIONS> {}
  interface ServerConfig extends Values<typeof SERVER> {}
}

export const settings: Settings = {
  groups: [
    { order: 20, keys: SECTIONS },
    { order: 50, keys: PROFILE_SECTIONS },
    { section: 'server', order: 40, keys: SERVER },
  ],
  complete,
  errors: [idErrors, validityErrors, fileErrors, profileErrors, requireProfileErrors],
  warnings: [profileWarnings, usageWarnings, lifetimeWarnings, openCaWarnings],
  reload: (next, { current, loaded }) => {
    return { ...next, ca: current.ca.map((own) => reloadedCa(current, own, loaded)) };
  },
  reloadErrors: openedCaErrors,
  rustSettings: RUST_SETTINGS,
};

/** The CAs in the order of the config file, except that the default one comes first. */
export function defaultFirst(cas: Config['ca']): CaConfig[] {
  return [...cas].sort((a, b) => Number(b.isDefault) - Number(a.isDefault));
}

/** The first that exists: the configured path, then the file next to each CA's key. Else the first. */
export function clusterSecretFile({ server, ca }: Pick<Config, 'server' | 'ca'>): string {
  const files = defaultFirst(ca).map((each) => join(keyFolder(each), SECRET_FILE_NAME));
  if (server.clusterSecretFile !== undefined) files.unshift(server.clusterSecretFile);
  return files.find((file) => existsSync(file)) ?? files[0]!;
}

/** Where the node writes the cluster secret, which it may first have read from elsewhere. */
export function secretDirectory(config: Pick<Config, 'server' | 'ca'>): string {
  return dirname(config.server.clusterSecretFile ?? clusterSecretFile(config));
}

function complete(config: Config): Config {
  const chosen =
    config.ca.find(({ isDefault }) => isDefault) ??
    config.ca.find(({ id }) => id === CA.id.default || config.ca.length === 1);
  const ca = config.ca.map((each) => ({
    ...each,
    // All CAs share the cluster secret, so the least protected key would expose the others.
    keyPasswordFile: each.keyPasswordFile ?? chosen?.keyPasswordFile,
    isDefault: each.isDefault ?? each === chosen,
    rootKeyFile: each.rootKeyFile ?? join(keyFolder(each), 'root-key.pem'),
    rootCertFile: each.rootCertFile ?? join(dirname(each.certFile), 'root.pem'),
    caaIdentities: each.caaIdentities ?? config.server.caaIdentities,
  }));
  return { ...config, ca };
}

function reloadedCa(current: Config, own: CaConfig, loaded: Config): CaConfig {
  const next = loaded.ca.find(({ id }) => id === own.id);
  const { caaIdentities, nextKeyFiles, existing } = next ?? own;
  const reloaded = { ...own, caaIdentities, nextKeyFiles, existing };
  if (next?.isDefault === own.isDefault)
    return { ...reloaded, requireProfile: next.requireProfile };
  // It keeps its role until a restart, and must not open up because its profiles are gone.
  const requireProfile = issuesWithoutProfile(current, own) ? own.requireProfile : true;
  return { ...reloaded, requireProfile };
}

/** Unlike other inputs, a file in `next_key_files` belongs to the node, and may not exist yet. */
export function isNextKeySetting(path: Path): boolean {
  return path[0] === 'ca' && path[2] === 'next_key_files';
}

/** Its volume may hang, so code that visits every configured path must skip it. */
export function isJournalSetting(path: Path): boolean {
  return path.at(-1) === 'journal_dir';
}
