// Makes untrusted text (operators' files and arguments, names, server responses) safe to display.
// Invariant: the output cannot control a terminal, start a new line or reorder the surrounding
// text.

import { escapeControls } from '../core/lib/json.ts';

/** Control and format (including bidi) characters, line separators and lone surrogates. */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu;

/** Replaces each unprintable character with `sign`. */
export function printable(text: string, sign: string = '\uFFFD'): string {
  return text.replace(UNPRINTABLE, sign);
}

/** Whether the text shows nothing. U+2800 is the empty Braille pattern. */
export function isBlank(text: string): boolean {
  return !/[^\s\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}\u2800]/u.test(text);
}

/** Makes all strings and keys in JSON data printable. Output for programs uses `plainJson`. */
export function printableData<T>(data: T): T {
  const change = (value: unknown): unknown => {
    if (typeof value === 'string') return printable(value);
    if (Array.isArray(value)) return value.map(change);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, each]) => [printable(name), change(each)]),
    );
  };
  return change(data) as T;
}

/** JSON on one line, with everything escaped that is not plainly visible. */
export function plainJson(data: unknown): string {
  return escapeControls(JSON.stringify(data));
}

/** `text` as one word of a POSIX shell. */
export function shellWord(text: string): string {
  return /^[\w@%+:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Like `shellWord`, for the last argument of a command, which must not be taken for an option. */
export function shellOperand(text: string): string {
  return `${text.startsWith('-') ? '-- ' : ''}${shellWord(text)}`;
}

/** An option with its value, which must not be taken for another option. */
export function shellOption(name: string, value: string): string {
  return `--${name}${value.startsWith('-') ? '=' : ' '}${shellWord(value)}`;
}

/** The length of a whole list. If `isCapped`, it may be longer. */
export interface ListTotal {
  readonly count: number;
  readonly isCapped: boolean;
}

/**
 * The first `max` entries of a list, followed by a note of how many were left out. `format` saves
 * formatting a long list. Pass `total` if `entries` is only the start of the list.
 */
export function truncateList<T>(
  entries: readonly T[],
  max: number,
  format: (entry: T) => string = String,
  total: ListTotal = { count: entries.length, isCapped: false },
): readonly string[] {
  const shown = entries.slice(0, max).map(format);
  const omitted = total.count - shown.length;
  if (omitted <= 0) return shown;
  return [...shown, `and ${total.isCapped ? 'at least ' : ''}${omitted} more`];
}

/** The UTC date, such as `2026-01-31`. */
export function formatDate(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}

/** The UTC time without its zone, such as `2026-01-31 14:05`. */
export function formatMinute(ms: number): string {
  return new Date(ms).toISOString().slice(0, 16).replace('T', ' ');
}

/** The UTC time, such as `2026-01-31 14:05:09 UTC`. */
export function formatSecond(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

/** Breaks text into lines at spaces. */
export function wrap(text: string | readonly string[], width: number): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of typeof text === 'string' ? text.split(' ') : text) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = '';
    }
    line += line === '' ? word : ` ${word}`;
  }
  return [...lines, line];
}

/** Shortens a name in the middle, because similar names tend to differ at one end. */
export function elide(name: string, width: number): string {
  if (name.length <= width) return name;
  const head = Math.floor((width - 1) / 2);
  return `${name.slice(0, head)}…${name.slice(head + 1 - width)}`;
}

/** Formats operator input for a message: one line, truncated, in double quotes. */
export function quote(value: string): string {
  const short = value.length > 80 ? `${value.slice(0, 79)}…` : value;
  return `"${printable(short)}"`;
}

/** One line of at most `maxCharacters`, with unprintable characters replaced by `?`. */
export function sanitizeLine(text: string, maxCharacters: number): string {
  const line = printable(text.slice(0, maxCharacters + 1), '?').trim();
  return line.length > maxCharacters ? `${line.slice(0, maxCharacters - 1)}…` : line;
}
