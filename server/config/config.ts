// The configuration's type. Field names are the TOML keys in camelCase, including their units.
// Each feature adds its fields to these interfaces with `declare module`, in its own settings.
// Never here: defaults, parsing.

import type { NodeAdminConfig, NodeConfig, NodeServerConfig } from './node/settings.ts';
import type { Schema } from './schema.ts';

/** Where a secret is kept, as the configuration file spells it. */
export type SecretSource = { readonly file: string } | { readonly env: string };

export interface ExternalSecret {
  /** The setting by its TOML names, such as `['server', 'eab_keys', 'fleet']`. */
  readonly path: readonly (string | number)[];
  readonly source: SecretSource;
}

export interface Config extends NodeConfig {
  /** Not a setting: the schema that this configuration was read with. */
  readonly schema: Schema;
  /** Not a setting: the settings whose values come from files or environment variables. */
  readonly externalSecrets: readonly ExternalSecret[];
  readonly server: ServerConfig;
  readonly admin: AdminConfig;
}

export interface ServerConfig extends NodeServerConfig {}

export interface AdminConfig extends NodeAdminConfig {}
