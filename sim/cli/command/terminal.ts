// A command's output: lines on stdout, and one line of progress on stderr if that is a terminal.
// Invariant: the progress line never wraps, and is erased before anything else is printed.

import type { Session } from './session.ts';

export type Output = Pick<Session, 'print' | 'progress'>;

export interface Screen {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

const ERASE_LINE = '\r\x1b[K';
/** For a terminal that does not report its size. */
const COLUMNS = 80;

export function terminal(print: Output['print'], screen: Screen, term?: string): Output {
  if (!screen.isTTY || term === 'dumb') return { print, progress: () => {} };
  let shown = '';
  const progress = (text: string): void => {
    // The spare columns are for the ^C that the terminal echoes.
    if (text !== shown) screen.write(ERASE_LINE + text.slice(0, (screen.columns || COLUMNS) - 3));
    shown = text;
  };
  return {
    progress,
    print: (line) => {
      progress('');
      print(line);
    },
  };
}
