// One line of progress for a long command. Invariant: it appears only on a terminal, and is erased
// before the result or an error is printed.

import type { Progress } from '../../io/progress.ts';
import type { Context } from './command.ts';

const ERASE_LINE = '\r\x1b[K';

type Terminal = Pick<Context, 'stderr' | 'canRedraw'>;

/** Runs `work`, which reports how much of its total is done. */
export function withProgress<T>(
  terminal: Terminal,
  label: string,
  work: (report: Progress) => Promise<T>,
): Promise<T> {
  return withStatusLine(terminal, (draw) => {
    draw(`${label}...`);
    return work((done, total) =>
      draw(`${label}: ${Math.floor((100 * done) / Math.max(1, done, total))}%`),
    );
  });
}

/** Runs `work`, which describes its progress in words. */
export async function withStatusLine<T>(
  { stderr, canRedraw }: Terminal,
  work: (draw: (line: string) => void) => Promise<T>,
): Promise<T> {
  let shown = '';
  const draw = (line: string): void => {
    if (canRedraw && line !== shown) stderr(ERASE_LINE + line);
    shown = line;
  };
  try {
    return await work(draw);
  } finally {
    draw('');
  }
}
