// Maps configuration errors to positions in the text.
// Invariant: excerpts never show secrets. A missing key has the position of its section.

import type { Schema } from './config.ts';
import { type ConfigError, type Diagnostic, pointAt } from './error.ts';
import { indexToml, locateBrokenSetting, type Path, type Span, type TomlIndex } from './locate.ts';
import { visibleOffsets } from './secrets.ts';
import type { Violation } from './violation.ts';

/** Locating an error scans the text, so a file full of errors has only its first ones located. */
const MAX_LOCATED = 100;

export class DiagnosticLocator {
  readonly #schema: Schema;
  readonly #text: string;
  readonly #file: string;
  #indexed: TomlIndex | undefined;
  #isVisible: ((offset: number) => boolean) | undefined;

  constructor(schema: Schema, text: string, file: string) {
    this.#schema = schema;
    this.#text = text;
    this.#file = file;
  }

  /** Built on first use, since a file without mistakes needs no positions. */
  get #index(): TomlIndex {
    this.#indexed ??= indexToml(this.#text);
    return this.#indexed;
  }

  has(path: Path): boolean {
    return this.#index.find(path) !== undefined;
  }

  /** Whether this is an empty list over several lines, as deleting its last entry leaves it. */
  isEmptiedList(path: Path): boolean {
    const span = this.#index.find(path)?.value;
    if (span === undefined) return false;
    const value = this.#text.slice(span.start, span.end).replace(/#.*/g, '');
    return value.includes('\n') && /^\[\s*\]$/.test(value);
  }

  /** Blames the first of the settings involved that appears in the file. */
  toDiagnostic({ paths, ...problem }: Violation): Diagnostic {
    const path = paths.find((candidate) => this.has(candidate)) ?? paths[0] ?? [];
    return { path, at: 'value', ...problem };
  }

  /** Sorted by position in the text. A warning keeps its `reportedAs`. */
  toErrors(diagnostics: readonly Diagnostic[]): readonly ConfigError[] {
    return diagnostics
      .map(({ path, at, ...problem }) => ({ span: this.#spanOf(path, at), problem }))
      .sort((left, right) => left.span.start - right.span.start)
      .map(({ span, problem }, index) => {
        if (index < MAX_LOCATED) return this.#errorAt(span, problem);
        return { file: this.#file, ...problem, line: 0, column: 0, excerpt: [] };
      });
  }

  /** The error for invalid TOML, which has no index. */
  syntaxError(start: number, problem: Omit<Violation, 'paths'>): ConfigError {
    const locations = locateBrokenSetting(this.#text, start);
    this.#isVisible = visibleOffsets(this.#schema.keys, this.#text, locations);
    return this.#errorAt({ start, end: start + 1 }, problem);
  }

  #errorAt(span: Span, problem: Omit<Violation, 'paths'>): ConfigError {
    this.#isVisible ??= visibleOffsets(this.#schema.keys, this.#text, this.#index.locations);
    return { file: this.#file, ...problem, ...pointAt(this.#text, span, this.#isVisible) };
  }

  #spanOf(path: Path, at: Diagnostic['at']): Span {
    for (let length = path.length; length > 0; length--) {
      const location = this.#index.find(path.slice(0, length));
      if (location === undefined) continue;
      const exact = length === path.length && at === 'value';
      return exact && location.value !== undefined ? location.value : location.key;
    }
    return { start: 0, end: 1 };
  }
}
