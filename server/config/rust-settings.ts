// Reports the settings of Akamu's Rust implementation that this one lacks, each with its equivalent.
// Invariant: a value is ignored only if that grants nothing more than it does there. Otherwise the
// advice names a replacement, and never suggests simply dropping a restriction.

import { quote } from '../../io/printable.ts';
import { isTable } from './check.ts';
import type { Config, RustSetting } from './config.ts';
import type { Diagnostic } from './error.ts';
import type { Path } from './locate.ts';

export function ignored(advice: string): RustSetting {
  return { advice, isIgnorable: () => true };
}

export function replaced(advice: string): RustSetting {
  return { advice, isIgnorable: () => false };
}

/** Ignorable only with the value that describes what Akamu does anyway. */
export function only(same: string | boolean, advice: string): RustSetting {
  return { advice, isIgnorable: (value) => value === same };
}

export function off(advice: string): RustSetting {
  return only(false, advice);
}

export function checkRustSettings(file: unknown, config: Config) {
  const [errors, warnings]: [Diagnostic[], Diagnostic[]] = [[], []];
  const sections = config.schema.parts.flatMap((part) => Object.entries(part.rustSettings ?? {}));
  for (const [section, settings] of sections) {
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
