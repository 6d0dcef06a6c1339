// How commands set what they write: lines of at most 80 columns, lists of names with what they mean,
// and a little colour where somebody looks at a terminal.
// Invariant: a line is longer only when one word is.

import { wrap } from '../../io/printable.ts';

/** What every terminal shows, and every mail and ticket into which it is pasted. */
export const WIDTH = 80;

const STYLES = { title: '1', trouble: '31' } as const;

/** Text in a style, where the reader is a terminal that wants one. */
export type Paint = (style: keyof typeof STYLES, text: string) => string;

export function painter(hasColors: boolean): Paint {
  return (style, text) => (hasColors ? `\u001b[${STYLES[style]}m${text}\u001b[0m` : text);
}

/** Names on the left, what they mean on the right; longer texts go on below themselves. */
export function definitions(
  rows: readonly (readonly [name: string, doc: string])[],
  indent: number = 2,
): readonly string[] {
  const left = Math.max(...rows.map(([name]) => name.length)) + indent + 2;
  return rows.flatMap(([name, doc]) => {
    return wrap(doc, WIDTH - left).map((line, index) => {
      return `${(index === 0 ? `${' '.repeat(indent)}${name}` : '').padEnd(left)}${line}`;
    });
  });
}

/** A long line as people read it: what does not fit goes on below, a little to the right. */
export function folded(line: string, isTerminal: boolean): string {
  return isTerminal ? wrap(line, WIDTH - 2).join('\n  ') : line;
}

/** Longer cells are rare, and push aside what follows in their own row only. */
const WIDEST = 32;

/** Rows of a table, of which the first has the titles. */
export function columns(rows: readonly (readonly string[])[]): readonly string[] {
  const widths = rows[0]!.map((_, i) => {
    return Math.max(...rows.map((row) => row[i]!.length).filter((length) => length <= WIDEST));
  });
  return rows.map((row) => {
    return row
      .map((cell, i) => cell.padEnd(widths[i]!))
      .join('  ')
      .trimEnd();
  });
}
