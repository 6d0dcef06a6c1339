// Parses the text of akamu.toml into either a complete configuration or a list of all its errors.
// Invariant: a configuration is returned only if every value is valid and every constraint holds.
// Each error has a position in the text.
// Never here: files (load.ts, secret-source.ts), individual settings.

import { parse, TomlError } from 'smol-toml';
import { quote } from '../../io/printable.ts';
import { checkValue, isTable, tomlType } from './check.ts';
import type { Config, ExternalSecret, Schema } from './config.ts';
import { DiagnosticLocator } from './diagnostic-locator.ts';
import { tomlText } from './edit.ts';
import type { ConfigError, Diagnostic } from './error.ts';
import { MAX_DEPTH, type Path } from './locate.ts';
import { checkRustSettings } from './rust-settings.ts';
import { describeSource, parseSource, readSecret, type WantedSecrets } from './secret-source.ts';
import { isSecret } from './secrets.ts';
import { checkFormat, type FormatName } from './setting/format.ts';
import {
  fieldName,
  isSection,
  type Leaf,
  type Section,
  type SettingTable,
} from './setting/setting.ts';
import { syntaxFix } from './syntax-fix.ts';
import { describeUnknownKey } from './unknown-key.ts';
import type { Violation } from './violation.ts';

/** How many characters after a syntax error are examined to choose a fix. */
const SHOWN_TO_FIX = 200;

export type ConfigResult =
  /** `ignored`: warnings about keys that have no effect. */
  | { readonly ok: true; readonly config: Config; readonly ignored: readonly Diagnostic[] }
  | { readonly ok: false; readonly errors: readonly ConfigError[] };

export function readConfig(
  schema: Schema,
  text: string,
  fileName: string,
  secrets: WantedSecrets = 'all',
): ConfigResult {
  const locator = new DiagnosticLocator(schema, text, fileName);
  const parsed = parseToml(text);
  if (!parsed.ok) {
    const { start, message } = parsed;
    const fix = syntaxFix(message, text.slice(start, start + SHOWN_TO_FIX).split('\n', 1)[0]!);
    return { ok: false, errors: [locator.syntaxError(start, { message, fix })] };
  }
  const reader = new SectionReader(schema.keys, secrets);
  // The walk yields a value of the right type for every key of the schema, whatever it found.
  const fields = reader.section(schema.keys, parsed.table, [], '');
  const { externalSecrets, standIns } = reader;
  const config = schema.parts.reduce((draft, { complete }) => complete?.(draft) ?? draft, {
    ...fields,
    externalSecrets,
    schema,
    sourceFile: fileName,
  } as unknown as Config);
  const rust = checkRustSettings(parsed.table, config);
  // To the reader, these were unknown keys.
  const explained = new Set([...rust.errors, ...rust.warnings].map(({ path }) => path.join('\n')));
  const invalid = reader.diagnostics.filter(({ path }) => !explained.has(path.join('\n')));
  const unusable = [...invalid.map(({ path }) => path), ...standIns];
  const checks = schema.parts.flatMap(({ errors = [] }) => errors);
  const wrong = checks.flatMap((check) => check(config)).filter((each) => !touches(each, unusable));
  const diagnostics = [
    ...invalid,
    ...rust.errors,
    ...wrong.map((each) => locator.toDiagnostic(each)),
  ];
  if (diagnostics.length === 0) return { ok: true, config, ignored: rust.warnings };
  return { ok: false, errors: locator.toErrors(diagnostics) };
}

type Parsed =
  | { readonly ok: true; readonly table: Readonly<Record<string, unknown>> }
  | { readonly ok: false; readonly start: number; readonly message: string };

function parseToml(text: string): Parsed {
  try {
    return { ok: true, table: parse(text, { maxDepth: MAX_DEPTH }) };
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const message = error.message.split('\n')[0] ?? '';
    let start = 0;
    for (let line = 1; line < error.line; line++) start = text.indexOf('\n', start) + 1;
    start += error.column - 1;
    return { ok: false, start, message: message.replace(/^Invalid TOML document: /, '') };
  }
}

/** Walks the parsed text along the schema. */
class SectionReader {
  readonly diagnostics: Diagnostic[] = [];
  readonly externalSecrets: ExternalSecret[] = [];
  /** Settings whose value is a stand-in: invalid ones, and secrets that the caller did not request. */
  readonly standIns: Path[] = [];
  readonly #root: SettingTable;
  readonly #wanted: WantedSecrets;

  constructor(root: SettingTable, wanted: WantedSecrets) {
    this.#root = root;
    this.#wanted = wanted;
  }

  /** `label` is the section's name in messages: `[server]`, or empty at the top level. */
  section(
    keys: SettingTable,
    table: Readonly<Record<string, unknown>>,
    path: Path,
    label: string,
  ): Readonly<Record<string, unknown>> {
    for (const key of Object.keys(table)) {
      if (Object.hasOwn(keys, key)) continue;
      const unknown = describeUnknownKey(this.#root, key, table[key], keys, label);
      this.#report([...path, key], 'key', unknown);
    }
    const fields: Record<string, unknown> = {};
    for (const [key, setting] of Object.entries(keys)) {
      const value = Object.hasOwn(table, key) ? table[key] : undefined;
      const at = [...path, key];
      fields[fieldName(key)] = isSection(setting)
        ? this.#subsection(key, setting, value, at)
        : this.#leaf(key, setting, value, at, label);
    }
    return fields;
  }

  #leaf(key: string, setting: Leaf, value: unknown, path: Path, label: string): unknown {
    if (value === undefined) {
      if (setting.required === true) {
        const message = `${label} is missing ${key}`;
        const fix = `add ${key} = ${tomlText(setting.example!)}`;
        this.#report(path.slice(0, -1), 'key', { message, fix });
      }
      return internal(setting, setting.default ?? (setting.required ? setting.example : undefined));
    }
    if (value === false && setting.optional && setting.restricts) return undefined;
    const takesSource = isSecret(setting) && isTable(value);
    if (takesSource && setting.type === 'text')
      return this.#secret(key, setting.format, value, path);
    const diagnostics = checkValue(key, setting, value);
    for (const { within, at, message, fix } of diagnostics) {
      this.#report([...path, ...within], at ?? 'value', { message, fix });
    }
    if (diagnostics.length > 0) {
      this.standIns.push(path);
      return internal(setting, setting.default ?? setting.example);
    }
    if (!takesSource || setting.type !== 'text-map') return internal(setting, value);
    return new Map(
      Object.entries(value).map(([name, each]) => {
        if (!isTable(each)) return [name, each];
        return [name, this.#secret(quote(name), setting.format, each, [...path, name])];
      }),
    );
  }

  /** The value that a file or an environment variable holds; empty if it is unwanted or invalid. */
  #secret(
    name: string,
    format: FormatName,
    table: Readonly<Record<string, unknown>>,
    path: Path,
  ): string {
    const refuse = (message: string, fix: string): string => {
      this.#report(path, 'value', { message: `${name} ${message}`, fix });
      return '';
    };
    const source = parseSource(table);
    if ('fix' in source) return refuse(source.message, source.fix);
    this.externalSecrets.push({ path, source });
    if (this.#wanted !== 'all' && this.#wanted !== path[0]) {
      this.standIns.push(path);
      return '';
    }
    const secret = readSecret(source);
    if (typeof secret !== 'string') return refuse(secret.message, secret.fix);
    const problem = checkFormat(format, secret);
    if (problem === undefined) return secret;
    return refuse(`from ${describeSource(source)} ${problem.message}`, problem.fix);
  }

  #subsection(key: string, setting: Section, value: unknown, path: Path): unknown {
    const label = `[${path.filter((part) => typeof part === 'string').join('.')}]`;
    if (setting.type === 'sections') return this.#sections(key, setting, value, path, label);
    if (value !== undefined && !isTable(value)) {
      const message = `${key} must be a section, not ${tomlType(value)}`;
      this.#report(path, 'value', { message, fix: `put ${label} on its own line` });
    }
    const table = isTable(value) ? value : undefined;
    if (setting.type === 'section-map') return this.#sectionMap(setting, table ?? {}, path);
    if (table === undefined && setting.optional === true) return undefined;
    return this.section(setting.keys, table ?? {}, path, label);
  }

  /** A single table counts as an array of one, so `[ca]` works like `[[ca]]`. */
  #sections(
    key: string,
    setting: Extract<Section, { type: 'sections' }>,
    value: unknown,
    path: Path,
    label: string,
  ): readonly unknown[] {
    if (isTable(value)) return [this.section(setting.keys, value, path, label)];
    const tables: readonly unknown[] = Array.isArray(value) ? value : [];
    const count = tables.length;
    const absent = value === undefined;
    if ((!absent && !Array.isArray(value)) || tables.some((table) => !isTable(table))) {
      const message = `${key} must be an array of tables, not ${tomlType(value)}`;
      this.#report(path, 'value', { message, fix: `put [${label}] on its own line` });
    } else if (!absent && (count < setting.min || count > setting.max)) {
      const message = `there are ${count} [${label}] sections`;
      this.#report(path, 'value', { message, fix: `define ${setting.min} to ${setting.max}` });
    }
    const found = tables.filter(isTable).slice(0, setting.max);
    if (found.length === 0 && setting.min > 0) {
      return [this.section(setting.keys, {}, path, `[${label}]`)];
    }
    return found.map((table, index) =>
      this.section(setting.keys, table, [...path, index], `[${label}]`),
    );
  }

  #sectionMap(
    setting: Extract<Section, { type: 'section-map' }>,
    table: Readonly<Record<string, unknown>>,
    path: Path,
  ): ReadonlyMap<string, unknown> {
    const sections = new Map<string, unknown>();
    for (const [name, value] of Object.entries(table)) {
      const at = [...path, name];
      const problem = checkFormat(setting.nameFormat, name);
      if (problem !== undefined) {
        this.#report(at, 'key', { ...problem, message: `${quote(name)} ${problem.message}` });
      } else if (sections.size >= setting.max) {
        const message = `there are too many [${path.join('.')}] sections`;
        this.#report(at, 'key', { message, fix: `define at most ${setting.max}` });
      } else if (!isTable(value)) {
        const message = `${quote(name)} must be a section, not ${tomlType(value)}`;
        this.#report(at, 'value', { message, fix: `put [${at.join('.')}] on its own line` });
      } else {
        sections.set(name, this.section(setting.keys, value, at, `[${at.join('.')}]`));
      }
    }
    return sections;
  }

  #report(
    path: Path,
    at: 'key' | 'value',
    { message, fix }: Omit<Diagnostic, 'path' | 'at'>,
  ): void {
    this.diagnostics.push({ path, at, message, fix });
  }
}

/** A leaf's internal value. Tables become Maps, so that no key name is special. */
function internal(setting: Leaf, value: unknown): unknown {
  if (setting.type === 'texts' && typeof value === 'string') return [value];
  if (setting.type !== 'text-map' || !isTable(value)) return value;
  return new Map(Object.entries(value).map(([name, each]) => [name, canonicalEntry(each)]));
}

/** Nodes compare these, so a list is sorted, and one of a single text is that text. */
function canonicalEntry(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return value.length === 1 ? value[0] : value.toSorted();
}

/** A relation cannot be checked when one of its settings is invalid or was not read. */
function touches({ paths }: Violation, unusable: readonly Path[]): boolean {
  return unusable.some((outer) => paths.some((path) => isWithin(path, outer)));
}

function isWithin(path: Path, outer: Path): boolean {
  const names = (parts: Path): Path => parts.filter((part) => typeof part === 'string');
  return names(outer).every((part, index) => part === names(path)[index]);
}
