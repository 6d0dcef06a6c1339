// The settings that all nodes of a cluster share, as sent to a joining node: those that differ from
// the defaults, under their TOML names.
// Invariant: host-specific settings (files, peers, the gossip listener) are excluded. The result
// may contain secrets, so only holders of the cluster secret may receive it.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ATTESTATION_FORMATS } from '../../../core/lib/attestation.ts';
import type { Json, JsonObject } from '../../../core/lib/json.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { Config, ExternalSecret } from '../../config/config.ts';
import { clientAddresses } from '../../config/node/client-listeners.ts';
import { readConfig } from '../../config/read.ts';
import { settingNames } from '../../config/schema.ts';
import type { FormatName } from '../../config/setting/format.ts';
import {
  asWritten,
  type Fields,
  fieldName,
  isSection,
  type Leaf,
  type SettingTable,
} from '../../config/setting/setting.ts';
import { sharedLogKey } from '../issuance-log/files.ts';

/** The paths of one CA's files on the responding host. */
export type CaLocations = {
  readonly id: string;
  readonly isDefault: boolean;
  readonly key: string;
  readonly cert: string;
  /** Null if the CA has no separate root. */
  readonly root: string | null;
};

export type SharedSettings = {
  readonly settings: JsonObject;
  readonly cas: readonly CaLocations[];
  /** The path of the issuance log's key. Absent if there is none. */
  readonly logKey?: string;
  /** The paths of the attestation roots, by format. */
  readonly attestationRoots: { readonly [format: string]: readonly string[] };
  /** The paths of the token issuers' keys, by profile. */
  readonly jwksFiles: { readonly [profile: string]: string };
  /** Whether its listener uses an operator-supplied TLS certificate. */
  readonly hasOwnTls: boolean;
};

/** Settings with these formats are host-specific, except for the client listeners. */
const HOST_SPECIFIC: ReadonlySet<FormatName> = new Set([
  'path',
  'key-location',
  'peer-url',
  'node-name',
  'listen-address',
]);

export function sharedSettings(config: Config): SharedSettings {
  const { schema } = config;
  const sharedKeys = settingNames(schema.keys, 'cluster').map((name) => name.split('.', 1)[0]);
  const shared = Object.entries(schema.keys).filter(([key]) => sharedKeys.includes(key));
  const fields = config as unknown as Fields;
  let settings = {
    ...Object.fromEntries(clientAddresses(config)),
    // Always sent: clients must see the same URL on every node, even if the default changes.
    base_url: config.baseUrl,
    ...section(Object.fromEntries(shared), fields, defaultsFor(config)),
  } as JsonObject;
  for (const secret of config.externalSecrets) {
    if (sharedKeys.includes(String(secret.path[0]))) settings = withSource(settings, secret);
  }
  const cas = config.ca.map(({ id, isDefault, keyFile, certFile, rootCertFile }) => {
    const root = existsSync(rootCertFile) ? resolve(rootCertFile) : null;
    const key = isTokenUri(keyFile) ? keyFile : resolve(keyFile);
    return { id, isDefault, key, cert: resolve(certFile), root };
  });
  const hasOwnTls = config.tls.certFile !== undefined;
  const attestationRoots = Object.fromEntries(
    ATTESTATION_FORMATS.map((format) => [
      format,
      config.attestation[`${format}Roots`].map((file) => resolve(file)),
    ]),
  );
  const logKey = sharedLogKey(config);
  const jwksFiles = Object.fromEntries(
    [...config.tokens].flatMap(([name, { jwksFile }]) =>
      jwksFile ? [[name, resolve(jwksFile)]] : [],
    ),
  );
  const files = { attestationRoots, jwksFiles, ...(logKey !== undefined && { logKey }) };
  return { settings, cas, hasOwnTls, ...files };
}

/** What the new node uses for a setting that is not sent. Some inherit from a setting that is. */
function defaultsFor({ schema, server, gossip }: Config): Fields {
  const read = readConfig(schema, '[gossip]', 'defaults');
  if (!read.ok) return {};
  return {
    ...read.config,
    ca: [{ ...read.config.ca[0], caaIdentities: server.caaIdentities }],
    gossip: { ...read.config.gossip, clockSkewToleranceSecs: gossip?.tombstoneTtlSecs },
  };
}

function section(keys: SettingTable, fields: Fields, usual: Fields): JsonObject {
  const shown: { [key: string]: Json } = {};
  for (const [key, setting] of Object.entries(keys)) {
    const value = fields[fieldName(key)];
    const ordinary = usual[fieldName(key)];
    if (value === undefined || isDeepStrictEqual(value, ordinary)) continue;
    if (!isSection(setting)) {
      if (!isHostSpecific(setting)) shown[key] = plain(asWritten(setting, value));
      continue;
    }
    const inside = (each: unknown, like: unknown): JsonObject => {
      return section(setting.keys, each as Fields, (like ?? {}) as Fields);
    };
    if (value instanceof Map) {
      const like = defaultsOf(setting.keys);
      shown[key] = Object.fromEntries([...value].map(([name, each]) => [name, inside(each, like)]));
    } else if (Array.isArray(value)) {
      // With several entries, always send `id` and `is_default`, even if they are the defaults.
      const [first] = ordinary as readonly object[];
      const like = value.length === 1 ? first : { ...first, id: undefined, isDefault: undefined };
      shown[key] = value.map((each) => inside(each, like));
    } else shown[key] = inside(value, ordinary);
    if (JSON.stringify(shown[key]).replace(/[[\]{}]/g, '') === '') delete shown[key];
  }
  return shown;
}

function defaultsOf(keys: SettingTable): Fields {
  const leaves = Object.entries(keys) as [string, Partial<Leaf>][];
  return Object.fromEntries(leaves.map(([key, leaf]) => [fieldName(key), leaf.default]));
}

/** A secret that is kept outside the file is not sent: the new node gets the name of its source. */
function withSource(table: JsonObject, { path, source }: ExternalSecret): JsonObject {
  const [key, ...rest] = path;
  const entries = Object.entries(table).map(([name, value]) => {
    if (name !== key) return [name, value];
    if (rest.length === 0) return [name, source];
    return [name, withSource(value as JsonObject, { path: rest, source })];
  });
  return Object.fromEntries(entries);
}

function isHostSpecific(setting: Leaf): boolean {
  return 'format' in setting && HOST_SPECIFIC.has(setting.format);
}

function plain(value: unknown): Json {
  return (value instanceof Map ? Object.fromEntries(value) : value) as Json;
}
