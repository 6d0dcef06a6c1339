// Builds configurations one setting at a time, for tests that go through many of them.

import { stringify } from 'smol-toml';
import { readConfig, SCHEMA } from '../../testing/config.ts';
import type { Config } from '../config.ts';
import { setAt, type Table } from '../edit.ts';
import { renderErrors } from '../error.ts';
import { exampleConfig } from '../example.ts';
import type { LoadedConfig } from '../load.ts';
import { fieldName } from '../setting/setting.ts';

/** Values by the path of their setting, such as `ca.0.validity_days`. */
export type Written = { readonly [path: string]: unknown };

export function tomlOf(...settings: readonly Written[]): string {
  const table: Table = {};
  for (const [path, value] of settings.flatMap(Object.entries)) {
    const keys = path.split('.').map((key) => (/^\d+$/.test(key) ? Number(key) : key));
    setAt(table, keys, value);
  }
  return stringify(table);
}

/** Reads a config file's text, which must be valid. */
export function parseLoaded(text: string): LoadedConfig {
  const read = readConfig(text, 'akamu.toml');
  if (!read.ok) throw new Error(`${renderErrors(read.errors)}\n${text}`);
  return { ...read, file: 'akamu.toml', text };
}

export function parseConfig(text: string): Config {
  return parseLoaded(text).config;
}

export function configWith(...settings: readonly Written[]): Config {
  return parseConfig(tomlOf(...settings));
}

/** The example file with every setting but `jwks_file` and `jwks_url`, which rule out `client_secret`. */
export function fullText(): string {
  const text = exampleConfig(SCHEMA).replace(/^#(?! |jwks_)/gm, '');
  return text.replace(/^("client-1" = ).*$/m, `$1"${'A'.repeat(43)}"`);
}

export function fullConfig(): Config {
  return parseConfig(fullText());
}

/** A copy of a configuration in which a setting has the value `marker`, valid or not. */
export function marked(config: Config, name: string): Config {
  return markedAt(config, name.split('.')) as Config;
}

function markedAt(value: unknown, [key, ...rest]: readonly string[]): unknown {
  if (key === undefined) return Array.isArray(value) ? ['marker'] : 'marker';
  if (value instanceof Map)
    return new Map([...value].map(([id, each]) => [id, markedAt(each, rest)]));
  if (Array.isArray(value)) return value.map((each) => markedAt(each, rest));
  const fields = value as Record<string, unknown>;
  return { ...fields, [fieldName(key)]: markedAt(fields[fieldName(key)], rest) };
}
