// The values behind the fingerprints of the shared settings (fingerprints.ts), as text for people.
// Invariant: fails closed. A value is shown only if its name is that of a public setting.

import type { Config } from './config.ts';
import { comparedValues, SHARED_EAB_KEYS } from './fingerprints.ts';
import { isSecret } from './secrets.ts';
import { isSection, type SettingTable } from './setting/setting.ts';

/** What the fingerprint with this name covers. `files`: the contents of the files that it lists. */
export function comparedAs(keys: SettingTable, name: string): 'value' | 'secret' | 'files' {
  if (name.startsWith(`${SHARED_EAB_KEYS}.`)) return 'value';
  const [key = '', ...rest] = name.split('.').filter((part) => part !== '*');
  const setting = Object.hasOwn(keys, key) ? keys[key] : undefined;
  if (setting === undefined || isSecret(setting)) return 'secret';
  if (isSection(setting)) return rest.length ? comparedAs(setting.keys, rest.join('.')) : 'value';
  return 'format' in setting && setting.format === 'path' ? 'files' : 'value';
}

/**
 * One text for a single value, one for each entry of a list, and none if the setting is not set.
 * Undefined if the value may not be shown.
 */
export function comparedText(config: Config, name: string): readonly string[] | undefined {
  if (comparedAs(config.schema.keys, name) !== 'value') return undefined;
  const named = comparedValues(config).find(([each]) => each === name);
  return named && entriesOf(named[1], name);
}

/** In a repeated section, each entry says where it is: `7 in ca.default`. */
function entriesOf(value: unknown, pattern: string, section = ''): readonly string[] {
  if (value === null) return [];
  const [head, ...rest] = pattern.split('.*');
  if (rest.length > 0 && Array.isArray(value)) {
    return (value as readonly (readonly [string, unknown])[]).flatMap(([name, each]) => {
      return entriesOf(each, rest.join('.*'), `${section}${head}.${name}`);
    });
  }
  const textOf = (entry: unknown): string =>
    Array.isArray(entry) ? `${entry[0]} = ${JSON.stringify(entry[1])}` : JSON.stringify(entry);
  return [value].flat().map((each) => textOf(each) + (section && ` in ${section}`));
}
