// The types of the configuration and of its schema. Field names are the TOML keys in camelCase.
// The node and each feature add their fields with `declare module`, in their own settings.
// Never here: defaults, parsing.

import type { Diagnostic } from './error.ts';
import type { SettingTable } from './setting/setting.ts';
import type { Violation } from './violation.ts';

/** Where a secret is kept, as the configuration file spells it. */
export type SecretSource = { readonly file: string } | { readonly env: string };

export interface ExternalSecret {
  /** The setting by its TOML names, such as `['server', 'eab_keys', 'fleet']`. */
  readonly path: readonly (string | number)[];
  readonly source: SecretSource;
}

export interface Config {
  /** Not a setting: the schema that this configuration was read with. */
  readonly schema: Schema;
  /** Not a setting: the settings whose values come from files or environment variables. */
  readonly externalSecrets: readonly ExternalSecret[];
  /** Not a setting: the name of the file that this configuration was read from. */
  readonly sourceFile: string;
  readonly server: ServerConfig;
  readonly admin: AdminConfig;
}

// biome-ignore lint/suspicious/noEmptyInterface: settings add members by declaration merging
export interface ServerConfig {}

// biome-ignore lint/suspicious/noEmptyInterface: settings add members by declaration merging
export interface AdminConfig {}

/** A check across settings. It lists every setting it used, starting with the one to change. */
export type Check = (config: Config) => readonly Violation[];

/** Settings that are listed next to each other. */
interface Group {
  /** The section to add them to. The default is the top level. */
  readonly section?: 'server' | 'admin';
  /** Groups are listed in ascending order. */
  readonly order: number;
  readonly keys: SettingTable;
}

/** What a feature, or the node itself, adds to the schema. */
export interface Settings {
  readonly groups?: readonly Group[];
  /** Fills in the `derived` settings that the file omits, which are undefined until then. */
  readonly complete?: (config: Config) => Config;
  /** Constraints between settings that are each valid on their own. */
  readonly errors?: readonly Check[];
  /** For settings that look inconsistent, but that a reverse proxy, say, may make correct. */
  readonly warnings?: readonly Check[];
  /** Applies reloaded changes that `reloadable` cannot describe. */
  readonly reload?: (next: Config, reload: Reload) => Config;
  /** Reasons to reject a reload that `restricts` cannot describe. */
  readonly reloadErrors?: (current: Config, loaded: Config) => readonly Diagnostic[];
  readonly rustSettings?: RustSettings;
}

export interface Reload {
  readonly current: Config;
  readonly loaded: Config;
  /** The configuration that the listeners were opened with. */
  readonly started: Config;
}

// Declared here, because the type of a configuration is derived from its settings.
declare module './setting/restriction.ts' {
  interface Deletion<T> extends Pick<Reload, 'current' | 'loaded'> {}
}

export interface Schema {
  readonly keys: SettingTable;
  readonly parts: readonly Settings[];
}

/** A setting of the Rust implementation that this one lacks. */
export interface RustSetting {
  /** What to use here. */
  readonly advice: string;
  /** Whether the file still loads with this value, with a warning. */
  readonly isIgnorable: (value: unknown, config: Config) => boolean;
}

/** By section, where `*` is any name. */
export type RustSettings = { readonly [section: string]: { readonly [key: string]: RustSetting } };
