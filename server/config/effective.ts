// The effective configuration, with TOML names and plain values, for people and scripts to read.
// Invariant: it contains no secrets, so it is safe to print, log and send.

import { isDeepStrictEqual } from 'node:util';
import type { Config } from './config.ts';
import { readConfig } from './read.ts';
import { isSecret, redact } from './secrets.ts';
import {
  asWritten,
  type Fields,
  fieldName,
  isSection,
  type Leaf,
  type SettingTable,
} from './setting/setting.ts';

/** A JSON value; settings without a value are left out. */
export function effectiveConfig(config: Config): Readonly<Record<string, unknown>> {
  return section(config.schema.keys, config as unknown as Fields);
}

export interface SharedValue {
  readonly section: string;
  readonly key: string;
  readonly values: readonly string[];
  readonly description: string;
  readonly isDefault: boolean;
}

/** The settings that all nodes must share, as a flat list. Secret ones are left out altogether. */
export function sharedValues(config: Config): readonly SharedValue[] {
  // Only a complete configuration has the derived defaults.
  const empty = readConfig(config.schema, '', 'defaults');
  const defaults = empty.ok ? effectiveConfig(empty.config) : {};
  return flatten(config.schema.keys, effectiveConfig(config), defaults, []);
}

function flatten(
  keys: SettingTable,
  table: Fields,
  defaults: Fields,
  path: readonly string[],
): SharedValue[] {
  return Object.entries(keys).flatMap(([key, setting]) => {
    const value = table[key];
    if (value === undefined) return [];
    if (isSection(setting)) {
      const inner = ([defaults[key]].flat()[0] ?? {}) as Fields;
      if (setting.type === 'section')
        return flatten(setting.keys, value as Fields, inner, [...path, key]);
      return Object.entries(value as Record<string, Fields>).flatMap(([name, each]) => {
        return flatten(setting.keys, each, inner, [...path, key, String(each['id'] ?? name)]);
      });
    }
    if (setting.scope !== 'cluster' || isSecret(setting)) return [];
    const values = asTexts(setting, value);
    const isDefault = isDeepStrictEqual(
      values,
      asTexts(setting, defaults[key] ?? setting.default ?? []),
    );
    return [{ section: path.join('.'), key, values, description: setting.doc, isDefault }];
  });
}

function asTexts(setting: Leaf, value: unknown): readonly string[] {
  if (setting.type !== 'text-map') return [value].flat().map(String);
  return Object.entries(value as Fields).map(
    ([name, each]) => `${name} = ${[each].flat().join(' or ')}`,
  );
}

function section(keys: SettingTable, fields: Fields): Fields {
  const shown: Record<string, unknown> = {};
  for (const [key, setting] of Object.entries(keys)) {
    const value = fields[fieldName(key)];
    if (value === undefined) continue;
    if (!isSection(setting)) shown[key] = leaf(setting, value);
    else if (value instanceof Map) {
      shown[key] = Object.fromEntries(
        [...value].map(([name, each]) => [name, section(setting.keys, each as Fields)]),
      );
    } else if (Array.isArray(value)) {
      shown[key] = value.map((each) => section(setting.keys, each as Fields));
    } else shown[key] = section(setting.keys, value as Fields);
  }
  return shown;
}

function leaf(setting: Leaf, value: unknown): unknown {
  if (setting.type === 'text') return redact(setting.format, String(value));
  if (setting.type !== 'text-map') return asWritten(setting, value);
  const entries = [...(value as ReadonlyMap<string, string>)];
  if (!isSecret(setting)) return Object.fromEntries(entries);
  return Object.fromEntries(entries.map(([name, text]) => [name, redact(setting.format, text)]));
}
