// Finds the position of every key and value in a TOML 1.1 text, so that any error can point at its
// source. The TOML parser itself reports positions only for syntax errors.
// Invariant: never throws and always terminates, on any input. In valid TOML it finds every key
// that the parser finds, including arrays of tables and dotted, quoted and inline keys.

import { parse } from 'smol-toml';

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

export interface TomlIndex {
  /** Ignores array indexes in `path` where the file has a single table instead of an array. */
  readonly find: (path: Path) => SourceLocation | undefined;
  /** Every key and element, by its JSON-encoded path. */
  readonly locations: ReadonlyMap<string, SourceLocation>;
}

/** Keys nested deeper than this get no position; the reader has the parser reject them. */
export const MAX_DEPTH: number = 64;
/** The longest key ID. Every path repeats the names of its tables, so a longer name is cut. */
const MAX_NAME = 255;

/** Indexes the positions of all keys in `text`. */
export function indexToml(text: string): TomlIndex {
  const locations = new TomlScanner(text).scan();
  return {
    locations,
    find: (path) =>
      locations.get(JSON.stringify(path)) ??
      locations.get(JSON.stringify(path.filter((part) => typeof part === 'string'))),
  };
}

interface Segment {
  readonly name: string;
  readonly span: Span;
}

class TomlScanner {
  readonly #text: string;
  #at = 0;
  #locations: Map<string, SourceLocation> = new Map();
  /** How many `[[path]]` headers there were. */
  #counts: Map<string, number> = new Map();

  constructor(text: string) {
    this.#text = text;
  }

  scan(): ReadonlyMap<string, SourceLocation> {
    let table: Path = [];
    if (this.#text.startsWith('\uFEFF')) this.#at = 1;
    for (;;) {
      this.#skipBlank();
      if (this.#at >= this.#text.length) return this.#locations;
      const before = this.#at;
      if (this.#text[this.#at] === '[') table = this.#header();
      else this.#assignment(table, 0);
      this.#skipLine();
      // A statement that consumed nothing is not TOML: step over one character and continue.
      if (this.#at === before) this.#at++;
    }
  }

  /** `[a.b]` or `[[a.b]]`. Returns the path of the table that it opens. */
  #header(): Path {
    const isArray = this.#text.startsWith('[[', this.#at);
    this.#at += isArray ? 2 : 1;
    const segments = this.#dottedKey();
    let path: Path = [];
    for (const [index, { name, span }] of segments.entries()) {
      path = [...path, name];
      this.#record(path, { key: span, value: undefined });
      const id = JSON.stringify(path);
      const count = this.#counts.get(id);
      if (index < segments.length - 1) {
        if (count !== undefined) path = [...path, count - 1];
      } else if (isArray) {
        path = [...path, count ?? 0];
        this.#counts.set(id, (count ?? 0) + 1);
        this.#record(path, { key: span, value: undefined });
      }
    }
    return path;
  }

  /** `a.b = value` below `table`. */
  #assignment(table: Path, depth: number): void {
    const segments = this.#dottedKey();
    const last = segments.at(-1);
    if (last === undefined) return;
    let path = table;
    for (const { name, span } of segments.slice(0, -1)) {
      path = [...path, name];
      this.#record(path, { key: span, value: undefined });
    }
    path = [...path, last.name];
    this.#skipSpace();
    if (this.#text[this.#at] !== '=') {
      this.#record(path, { key: last.span, value: undefined });
      return;
    }
    this.#at++;
    this.#skipSpace();
    const start = this.#at;
    this.#record(path, { key: last.span, value: undefined });
    this.#value(path, depth);
    this.#locations.set(JSON.stringify(path), {
      key: last.span,
      value: { start, end: Math.max(start, this.#at) },
    });
  }

  #value(path: Path, depth: number): void {
    const first = this.#text[this.#at];
    if (first === '"' || first === "'") this.#string(first);
    else if (first === '[' && depth < MAX_DEPTH) this.#array(path, depth + 1);
    else if (first === '{' && depth < MAX_DEPTH) this.#inlineTable(path, depth + 1);
    else this.#bare(depth > 0);
  }

  #array(path: Path, depth: number): void {
    this.#at++;
    for (let index = 0; ; index++) {
      this.#skipBlank();
      const start = this.#at;
      if (this.#closes(']')) return;
      const element = [...path, index];
      this.#value(element, depth);
      const span = { start, end: this.#at };
      this.#locations.set(JSON.stringify(element), { key: span, value: span });
      this.#skipBlank();
      if (this.#text[this.#at] === ',') this.#at++;
      else if (this.#closes(']') || this.#at === start) return;
    }
  }

  #inlineTable(path: Path, depth: number): void {
    this.#at++;
    for (;;) {
      this.#skipBlank();
      const start = this.#at;
      if (this.#closes('}')) return;
      this.#assignment(path, depth);
      this.#skipBlank();
      if (this.#text[this.#at] === ',') this.#at++;
      else if (this.#closes('}') || this.#at === start) return;
    }
  }

  /** Consumes the closing bracket. The end of the text closes everything. */
  #closes(bracket: string): boolean {
    if (this.#at >= this.#text.length) return true;
    if (this.#text[this.#at] !== bracket) return false;
    this.#at++;
    return true;
  }

  #dottedKey(): readonly Segment[] {
    const segments: Segment[] = [];
    for (;;) {
      this.#skipSpace();
      const start = this.#at;
      const quote = this.#text[start];
      if (quote === '"' || quote === "'") this.#string(quote);
      else this.#take(/[A-Za-z0-9_-]*/y);
      if (this.#at === start) return segments;
      const span = { start, end: this.#at };
      if (segments.length < MAX_DEPTH) {
        segments.push({
          name: unquote(this.#text.slice(start, this.#at)).slice(0, MAX_NAME),
          span,
        });
      }
      this.#skipSpace();
      if (this.#text[this.#at] !== '.') return segments;
      this.#at++;
    }
  }

  /** A string of any of the four kinds; an unfinished one ends with its line, or with the text. */
  #string(quote: '"' | "'"): void {
    const many = this.#text.startsWith(quote.repeat(3), this.#at);
    if (!many) this.#take(quote === '"' ? /"(?:[^"\\\r\n]|\\[^\r\n])*"?/y : /'[^'\r\n]*'?/y);
    else if (quote === '"') this.#take(/"""(?:[^"\\]|\\[\s\S]|"(?!""))*(?:"{3,5})?/y);
    else this.#take(/'''(?:[^']|'(?!''))*(?:'{3,5})?/y);
  }

  #bare(nested: boolean): void {
    const start = this.#at;
    this.#take(nested ? /[^,\]}#\r\n]*/y : /[^#\r\n]*/y);
    const length = this.#text.slice(start, this.#at).trimEnd().length;
    this.#at = start + length;
  }

  #skipSpace(): void {
    this.#take(/[ \t]*/y);
  }

  #skipBlank(): void {
    this.#take(/(?:[ \t\r\n]+|#[^\n]*)*/y);
  }

  #skipLine(): void {
    this.#take(/[^\n]*/y);
  }

  #take(pattern: RegExp): void {
    pattern.lastIndex = this.#at;
    if (pattern.test(this.#text)) this.#at = pattern.lastIndex;
  }

  /** The first position wins, but a later assignment fills in the value's position. */
  #record(path: Path, location: SourceLocation): void {
    const id = JSON.stringify(path);
    if (!this.#locations.has(id)) this.#locations.set(id, location);
  }
}

/** Unquotes a key by the parser's own rules. Returns it unchanged if the parser rejects it. */
function unquote(raw: string): string {
  if (!raw.startsWith('"') && !raw.startsWith("'")) return raw;
  try {
    return String(parse(`key = ${raw}`)['key']);
  } catch {
    return raw;
  }
}
