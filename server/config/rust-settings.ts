// Finds the settings of Akamu's Rust implementation in a parsed file (rust-settings-table.ts).
// Invariant: each one found is either a warning or an error, so none is dropped silently.

import { quote } from '../../io/printable.ts';
import { isTable } from './check.ts';
import type { Fault } from './error.ts';
import type { Path } from './locate.ts';
import { RUST_SETTINGS } from './rust-settings-table.ts';
import type { Config } from './setting/config.ts';

export interface RustFaults {
  readonly errors: readonly Fault[];
  readonly warnings: readonly Fault[];
}

export function rustFaults(file: unknown, config: Config): RustFaults {
  const [errors, warnings]: [Fault[], Fault[]] = [[], []];
  for (const [section, settings] of Object.entries(RUST_SETTINGS)) {
    for (const [key, { advice, isIgnorable }] of Object.entries(settings)) {
      const pattern = [...(section === '' ? [] : section.split('.')), key];
      for (const { path, value } of valuesAt(file, pattern, [])) {
        const isIgnored = isIgnorable(value, config);
        const verdict = isIgnored ? 'is ignored' : 'is not supported';
        const message = `${quote(key)} from the Rust version of Akamu ${verdict}`;
        (isIgnored ? warnings : errors).push({ path, at: 'key', message, fix: advice });
      }
    }
  }
  return { errors, warnings };
}

/** The values whose path matches a pattern. An array of tables matches like each of its tables. */
function valuesAt(
  value: unknown,
  pattern: readonly string[],
  path: Path,
): readonly { readonly path: Path; readonly value: unknown }[] {
  const [wanted, ...rest] = pattern;
  if (wanted === undefined) return [{ path, value }];
  if (Array.isArray(value)) {
    return value.flatMap((each, index) => valuesAt(each, pattern, [...path, index]));
  }
  if (!isTable(value)) return [];
  return Object.entries(value).flatMap(([key, each]) => {
    return wanted === '*' || wanted === key ? valuesAt(each, rest, [...path, key]) : [];
  });
}
