// Combines the node's settings with those of its features into the schema of akamu.toml, which drives
// the parser, the example file, reloads and the comparison between nodes.
// Invariant: the built-in defaults pass every check and produce no warning.

import type { Config } from './config.ts';
import type { Diagnostic } from './error.ts';
import type { Path } from './locate.ts';
import { nodeSettings } from './node/settings.ts';
import type { RustSettings } from './rust-settings.ts';
import type { Scope, SettingTable } from './setting/setting.ts';
import { isSection } from './setting/setting.ts';
import type { Violation } from './violation.ts';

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
  /** Reasons to reject a reload. `isWritten` tells whether the new file has a setting. */
  readonly reloadErrors?: (
    current: Config,
    loaded: Config,
    isWritten: (path: Path) => boolean,
  ) => readonly Diagnostic[];
  readonly rustSettings?: RustSettings;
}

export interface Reload {
  readonly current: Config;
  readonly loaded: Config;
  /** The configuration that the listeners were opened with. */
  readonly started: Config;
}

export interface Schema {
  readonly keys: SettingTable;
  readonly parts: readonly Settings[];
}

export async function loadSchema(
  features: readonly { readonly settings?: () => Promise<Settings> }[],
): Promise<Schema> {
  const loaded = await Promise.all(features.map(({ settings }) => settings?.() ?? {}));
  const parts: readonly Settings[] = [nodeSettings, ...loaded];
  const groups = parts.flatMap((part) => part.groups ?? []).sort((a, b) => a.order - b.order);
  const keysIn = (name?: string): SettingTable => {
    const own = groups.filter(({ section }) => section === name);
    return Object.assign({}, ...own.map(({ keys }) => keys));
  };
  const keys = Object.entries(keysIn()).map(([name, setting]) => {
    if (!isSection(setting)) return [name, setting];
    return [name, { ...setting, keys: { ...setting.keys, ...keysIn(name) } }];
  });
  return { keys: Object.fromEntries(keys), parts };
}

/** Full names, such as `server.challenge_types` and `ca.*.validity_days`. */
export function settingNames(keys: SettingTable, scope?: Scope, prefix = ''): readonly string[] {
  return Object.entries(keys).flatMap(([key, setting]) => {
    if (!isSection(setting)) return scope && scope !== setting.scope ? [] : [prefix + key];
    const each = setting.type === 'section' ? '' : '*.';
    return settingNames(setting.keys, scope, `${prefix}${key}.${each}`);
  });
}
