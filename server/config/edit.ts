// Changes settings in the text of a config file, and keeps the operator's comments and layout.
// Invariant: the result parses to the original with exactly the given changes.

import { isDeepStrictEqual } from 'node:util';
import { parse, stringify } from 'smol-toml';
import { indexToml, type Path } from './locate.ts';
import type { LeafValue } from './setting/setting.ts';

export type Table = { [key: string]: unknown };
export type Change = readonly [path: Path, value: string | number | boolean | readonly string[]];

/** `text` must be valid TOML. Comments are lost if a key must be added to a table without a header. */
export function withSettings(text: string, changes: readonly Change[]): string {
  return editLines(text, changes) ?? stringify(changedTable(text, changes));
}

/** Like `withSettings`, but undefined if the layout, or a comment inside an array, would be lost. */
export function editInPlace(text: string, changes: readonly Change[]): string | undefined {
  const edited = editLines(text, changes);
  return edited && edited.split('#').length >= text.split('#').length ? edited : undefined;
}

/** Adds a line with a comment above a setting that is in the text. */
export function withComment(text: string, path: Path, comment: string): string {
  const start = text.lastIndexOf('\n', indexToml(text).find(path)!.key.start) + 1;
  return text.slice(0, start) + comment + lineEnding(text) + text.slice(start);
}

/** The change as a line of its section. */
export function settingLine([path, value]: Change): string {
  return `${path.at(-1)} = ${tomlText(value)}`;
}

export function sectionHeader([path]: Change): string {
  const name = path
    .slice(0, -1)
    .filter((part) => typeof part === 'string')
    .join('.');
  return typeof path.at(-2) === 'number' ? `[[${name}]]` : `[${name}]`;
}

/** Whether the file sets the key itself, even if to its default. */
export function setsKey(text: string, section: string, key: string): boolean {
  return (parseTable(text)[section] as Table | undefined)?.[key] !== undefined;
}

/** The file as plain data, with `[ca]` in the form of `[[ca]]`. */
export function parseTable(text: string): Table {
  const table: Table = JSON.parse(JSON.stringify(parse(text)));
  if (table['ca'] !== undefined) table['ca'] = [table['ca']].flat();
  return table;
}

/** Sets a value, creating the tables above it, or deletes it if `value` is undefined. */
export function setAt(table: Table, [key, ...rest]: Path, value: unknown): void {
  // An index of 0 also addresses a single table that stands for an array of one.
  if (key === 0 && !Array.isArray(table)) {
    setAt(table, rest, value);
  } else if (rest.length === 0) {
    if (value === undefined) delete table[key!];
    else table[key!] = value;
  } else if (Object.hasOwn(table, key!) || value !== undefined) {
    if (!Object.hasOwn(table, key!)) table[key!] = typeof rest[0] === 'number' ? [] : {};
    setAt(table[key!] as Table, rest, value);
  }
}

function changedTable(text: string, changes: readonly Change[]): Table {
  const table = parseTable(text);
  for (const [path, value] of changes) setAt(table, path, value);
  return table;
}

function editLines(text: string, changes: readonly Change[]): string | undefined {
  try {
    const edited = changes.reduce(withSetting, text);
    return isDeepStrictEqual(parseTable(edited), changedTable(text, changes)) ? edited : undefined;
  } catch {
    // The file defines a table in a form that a new line cannot extend.
    return undefined;
  }
}

/** A value in TOML, on one line. */
export function tomlText(value: LeafValue): string {
  if (Array.isArray(value)) return `[${value.map(tomlText).join(', ')}]`;
  if (typeof value !== 'object') return JSON.stringify(value);
  const entries = Object.entries(value).map(([name, each]) => [name, each].map(tomlText));
  return `{ ${entries.map((entry) => entry.join(' = ')).join(', ')} }`;
}

function lineEnding(text: string): string {
  return text.includes('\r\n') ? '\r\n' : '\n';
}

function withSetting(text: string, [path, value]: Change): string {
  const index = indexToml(text);
  const written = tomlText(value);
  const span = index.find(path)?.value;
  if (span !== undefined) return text.slice(0, span.start) + written + text.slice(span.end);
  const section = path.slice(0, -1);
  const end = lineEnding(text);
  const line = settingLine([path, value]) + end;
  const terminated = text.endsWith('\n') || text === '' ? text : text + end;
  const header = index.find(section)?.key;
  if (header === undefined) return [terminated, sectionHeader([path, value]), line].join(end);
  const below = terminated.indexOf('\n', header.end) + 1;
  return terminated.slice(0, below) + line + terminated.slice(below);
}
