// Finds the position of every key and value in a TOML 1.1 text, so that any error can point at its
// source. smol-toml, which parses the values, reports positions only for syntax errors.
// Invariant: never throws, and takes linear time. In valid TOML it finds every key, including arrays
// of tables and dotted, quoted and inline keys.

import type { AST } from 'toml-eslint-parser';
import { requirePackage } from '../../io/packages.ts';

/** Keys and array indexes from the root. `['ca', 0, 'key_file']` is `key_file` of the first [[ca]]. */
export type Path = readonly (string | number)[];

/** Half-open range of UTF-16 code units. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface SourceLocation {
  /** The key, or the bracketed part of a table's header, or an array's element. */
  readonly key: Span;
  /** Undefined for tables that only a header or a dotted key defines. */
  readonly value: Span | undefined;
}

/** Every key and element, by its JSON-encoded path. */
export type Locations = ReadonlyMap<string, SourceLocation>;

export interface TomlIndex {
  /** Ignores array indexes in `path` where the file has a single table instead of an array. */
  readonly find: (path: Path) => SourceLocation | undefined;
  readonly locations: Locations;
}

/** Keys nested deeper than this get no position; the reader has the parser reject them. */
export const MAX_DEPTH: number = 64;
/** The longest key ID. Every path repeats the names of its tables, so a longer name is cut. */
const MAX_NAME = 255;
/** The key that starts a line, and its equals sign. */
const SETTING_START = /^([ \t]*)([\w.-]+)[ \t]*(=[ \t]*)?/gm;
/** A string, which may be unfinished, or else the line up to its comment. */
const VALUE = /^(?:"[^"\r\n]*"?|'[^'\r\n]*'?|[^#\r\n]*)/;
/** An array's next string, with the separators and comments before it. */
const ELEMENT = /(?:[\s[,]|#[^\n]*\n)*("[^"\r\n]*"?|'[^'\r\n]*'?)/gy;

/** Indexes the positions of all keys in `text`. Invalid TOML has none. */
export function indexToml(text: string): TomlIndex {
  const locations = new Map<string, SourceLocation>();
  for (const statement of statementsOf(text) ?? []) {
    for (const [path, location] of entriesOf(statement, [])) {
      const id = JSON.stringify(path);
      if (!locations.has(id)) locations.set(id, location);
    }
  }
  return {
    locations,
    find: (path) =>
      locations.get(JSON.stringify(path)) ??
      locations.get(JSON.stringify(path.filter((part) => typeof part === 'string'))),
  };
}

/**
 * Guesses where the key and the value are in the setting that has a syntax error at `offset`, so
 * that an excerpt can show them. Finds nothing unless the text above that setting is valid.
 */
export function locateBrokenSetting(text: string, offset: number): Locations {
  const match = [...text.matchAll(SETTING_START)].findLast(({ index }) => index <= offset);
  const above = match && statementsOf(text.slice(0, match.index));
  if (match === undefined || above === undefined) return new Map();
  const [head, indent = '', name = '', equals] = match;
  const table = above.findLast((each) => each.type === 'TOMLTable')?.resolvedKey ?? [];
  const path = [...table, ...name.split('.')];
  if (JSON.stringify(path).length > MAX_NAME) return new Map();
  const key = spanAt(match.index + indent.length, name);
  const start = match.index + head.length;
  const rest = equals === undefined ? '' : text.slice(start);
  const value = spanAt(start, VALUE.exec(rest)![0]);
  const locations = new Map([[JSON.stringify(path), { key, value }]]);
  if (!rest.startsWith('[')) return locations;
  for (const { 0: whole, 1: string = '', index } of rest.matchAll(ELEMENT)) {
    const span = spanAt(start + index + whole.length - string.length, string);
    locations.set(JSON.stringify([...path, locations.size - 1]), { key: span, value: span });
  }
  return locations;
}

type Entry = readonly [path: Path, location: SourceLocation];

/** Undefined for invalid TOML. */
function statementsOf(text: string): AST.TOMLTopLevelTable['body'] | undefined {
  // The package is slow to load, and a config file without mistakes does not need it.
  const { parseTOML }: typeof import('toml-eslint-parser') = requirePackage('toml-eslint-parser');
  // Unlike smol-toml, it rejects a byte order mark and February 30. No offset may change.
  const plain = text.replace(/^\uFEFF/, ' ').replace(/([=[,][ \t]*\d{4})-\d\d-\d\d/g, '$1-01-01');
  try {
    return parseTOML(plain, { tomlVersion: '1.1' }).body[0].body;
  } catch {
    return undefined;
  }
}

function* entriesOf(node: AST.TOMLTable | AST.TOMLKeyValue, table: Path): Generator<Entry> {
  const { keys } = node.key;
  const parts = node.type === 'TOMLTable' ? node.resolvedKey : keys.map(nameOf);
  if (parts.length > MAX_DEPTH) return;
  let path = table;
  let names = 0;
  let key = spanOf(node.key);
  for (const part of parts) {
    // An index in an array of tables has the position of the array's name.
    if (typeof part === 'string') key = spanOf(keys[names++]!);
    path = [...path, typeof part === 'string' ? part.slice(0, MAX_NAME) : part];
    if (node.type === 'TOMLTable' || names < keys.length) yield [path, { key, value: undefined }];
  }
  if (node.type === 'TOMLKeyValue') yield* valueEntries(node.value, path, key);
  else for (const each of node.body) yield* entriesOf(each, path);
}

function* valueEntries(node: AST.TOMLContentNode, path: Path, key: Span): Generator<Entry> {
  yield [path, { key, value: spanOf(node) }];
  if (path.length >= MAX_DEPTH) return;
  if (node.type === 'TOMLInlineTable') for (const each of node.body) yield* entriesOf(each, path);
  if (node.type !== 'TOMLArray') return;
  for (const [index, element] of node.elements.entries()) {
    yield* valueEntries(element, [...path, index], spanOf(element));
  }
}

function nameOf(key: AST.TOMLBare | AST.TOMLQuoted): string {
  return key.type === 'TOMLBare' ? key.name : key.value;
}

function spanOf({ range: [start, end] }: AST.TOMLNode): Span {
  return { start, end };
}

function spanAt(start: number, written: string): Span {
  return { start, end: start + written.length };
}
