// Splits configuration changes into those that a reload (SIGHUP) applies and those that need a
// restart. Invariant: every changed key is one or the other; none is silently dropped.

import { isDeepStrictEqual } from 'node:util';
import type { Config } from './config.ts';
import { DiagnosticLocator } from './diagnostic-locator.ts';
import { effectiveConfig } from './effective.ts';
import type { ConfigError } from './error.ts';
import { liftedRestrictions } from './lifted-restrictions.ts';
import type { LoadedConfig } from './load.ts';
import { fieldName, type SettingTable } from './setting/setting.ts';
import { withoutSettings } from './warnings.ts';

export interface ReloadChanges {
  /** The new active configuration, with only the reloadable changes applied. */
  readonly next: Config;
  readonly changed: readonly string[];
  /** Changed keys that need a restart, named as in the file: `section.key`. */
  readonly needRestart: readonly string[];
}

/** The reasons to reject a reload and keep `current`; empty if `loaded` can be applied. */
export function reloadErrors(current: Config, loaded: LoadedConfig): readonly ConfigError[] {
  const { config, file = 'the built-in defaults', text } = loaded;
  const emptied = withoutSettings(loaded);
  if (emptied)
    return isDeepStrictEqual(effectiveConfig(current), effectiveConfig(config)) ? [] : [emptied];
  const locator = new DiagnosticLocator(config.schema, text, file);
  return locator.toErrors([
    ...liftedRestrictions({ current, loaded: config, locator }),
    ...config.schema.parts.flatMap((part) => part.reloadErrors?.(current, config) ?? []),
  ]);
}

/** `started` is the configuration that the listeners were opened with. */
export function reloadChanges(
  current: Config,
  loaded: Config,
  started: Config = current,
): ReloadChanges {
  const { keys, parts } = current.schema;
  const next = parts.reduce(
    (config, { reload }) => reload?.(config, { current, loaded, started }) ?? config,
    withReloadable(keys, current, loaded),
  );
  return { next, changed: differences(current, next), needRestart: differences(next, loaded) };
}

/** For people: `ca.0.key_file` becomes `ca.default.key_file`, as in the console. */
export function withCaId(cas: readonly { readonly id: string }[]): (key: string) => string {
  return (key) => key.replace(/(?<=^ca\.)\d+/, (index) => cas[Number(index)]?.id ?? index);
}

/** Adding or removing an optional section needs a restart. */
function withReloadable<T>(keys: SettingTable, current: T, loaded: T): T {
  if (current === undefined || loaded === undefined) return current;
  const next: T = { ...current };
  for (const [key, setting] of Object.entries(keys)) {
    const field = fieldName(key) as keyof T;
    if (setting.reloadable) next[field] = loaded![field];
    else if (setting.type === 'section') {
      next[field] = withReloadable(setting.keys, next[field], loaded![field]);
    }
  }
  return next;
}

/** Paths of the leaves in which two configurations differ. */
function differences(left: unknown, right: unknown, path: readonly string[] = []): string[] {
  if (left === right) return [];
  if (isBranch(left) && isBranch(right)) {
    const names = [...new Set([...Object.keys(left), ...Object.keys(right)])];
    return names.flatMap((name) => differences(left[name], right[name], [...path, name]));
  }
  return text(left) === text(right) ? [] : [path.map(keyOf).join('.')];
}

/** A list of strings is a single value; a list of sections is not. */
function isBranch(value: unknown): value is { readonly [name: string]: unknown } {
  if (Array.isArray(value)) return value.some(isBranch);
  return typeof value === 'object' && value !== null && !(value instanceof Map);
}

function text(value: unknown): string {
  const plain = (_: string, each: unknown): unknown => (each instanceof Map ? [...each] : each);
  return JSON.stringify(value, plain) ?? 'undefined';
}

/** Converts `listenAddr` to `listen_addr`. */
function keyOf(field: string): string {
  return field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
