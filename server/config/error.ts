// Renders an error in akamu.toml: the file, line and column, the line itself with a caret under the
// offending key or value, the problem and the fix.
// Invariant: the output is bounded, shows no secrets and has its control characters replaced, so it
// cannot manipulate a terminal or a log. Never here: finding errors (read.ts).

import { printable } from '../../io/printable.ts';
import { problemText } from '../../io/problem-text.ts';
import type { Path, Span } from './locate.ts';
import type { Violation } from './violation.ts';

export interface ConfigError {
  readonly file: string;
  /** 1-based; 0 if the error has no position, as with a file that cannot be read. */
  readonly line: number;
  /** 1-based, in characters. */
  readonly column: number;
  readonly message: string;
  readonly fix: string;
  /** The line and the carets below it, without line numbers; empty if there is no position. */
  readonly excerpt: readonly string[];
}

/** An error that has not been located in the text yet. */
export interface Diagnostic extends Omit<Violation, 'paths'> {
  readonly path: Path;
  readonly at: 'key' | 'value';
}

/** A warning does not prevent startup. */
export type Kind = 'error' | 'warning';

const MAX_SHOWN = 20;
/** With its line number, an excerpt fits 80 columns. */
const MAX_EXCERPT_CHARACTERS = 70;

/** Points at `span` of `text`. Characters that are not visible are drawn as asterisks. */
export function pointAt(
  text: string,
  span: Span,
  isVisible: (offset: number) => boolean,
): Pick<ConfigError, 'line' | 'column' | 'excerpt'> {
  const start = Math.min(Math.max(0, span.start), text.length);
  const lineStart = text.lastIndexOf('\n', start - 1) + 1;
  const nextBreak = text.indexOf('\n', start);
  const lineEnd = nextBreak < 0 ? text.length : nextBreak;
  const line = text.slice(0, lineStart).split('\n').length;
  const before = [...text.slice(lineStart, start)].length;
  const width = [...text.slice(start, Math.min(Math.max(span.end, start), lineEnd))].length;
  const drawn = drawnLine(text, lineStart, lineEnd, isVisible);
  return { line, column: before + 1, excerpt: underline(drawn, before, Math.max(1, width)) };
}

/** Renders the errors in compiler style, one block each. `width`: that of the terminal, if any. */
export function renderErrors(
  errors: readonly ConfigError[],
  kind: Kind = 'error',
  width?: number,
): string {
  const blocks = errors.slice(0, MAX_SHOWN).map((error) => renderError(error, kind, width));
  const hidden = errors.length - blocks.length;
  if (hidden > 0) blocks.push(`and ${hidden} more\n`);
  return blocks.join('\n');
}

function renderError(error: ConfigError, severity: Kind = 'error', width?: number): string {
  const { file, line, column, message, fix } = error;
  const where = line === 0 ? file : `${file}:${line}:${column}`;
  const gutter = ' '.repeat(String(line).length);
  const excerpt = error.excerpt.map((text, index) => ` ${index === 0 ? line : gutter} | ${text}`);
  return problemText({ severity, where, problem: message, excerpt, fix }, width);
}

/** The line as an array of characters, each as wide as a caret. */
function drawnLine(
  text: string,
  start: number,
  end: number,
  isVisible: (offset: number) => boolean,
): readonly string[] {
  const drawn: string[] = [];
  let at = start;
  for (const character of text.slice(start, end).replace(/\r$/, '')) {
    drawn.push(!isVisible(at) ? '*' : character === '\t' ? ' ' : printable(character));
    at += character.length;
  }
  return drawn;
}

function underline(line: readonly string[], before: number, width: number): readonly string[] {
  const from = before > MAX_EXCERPT_CHARACTERS - 20 ? before - 20 : 0;
  const window = line.slice(from, from + MAX_EXCERPT_CHARACTERS);
  const left = from > 0 ? '…' : '';
  const right = from + window.length < line.length ? '…' : '';
  const carets = Math.max(1, Math.min(width, window.length - (before - from)));
  return [
    `${left}${window.join('')}${right}`,
    `${' '.repeat(left.length + before - from)}${'^'.repeat(carets)}`,
  ];
}
