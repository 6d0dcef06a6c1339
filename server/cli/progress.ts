// One line of progress for a long command. Invariant: it appears only on a terminal, and is erased
// before the result or an error is printed.

import type { Progress } from '../../io/progress.ts';
import type { Context } from './command.ts';

const ERASE_LINE = '\r\x1b[K';

/** Runs `work`, which reports how much of its total is done. */
export async function withProgress<T>(
  { stderr, canRedraw }: Pick<Context, 'stderr' | 'canRedraw'>,
  label: string,
  work: (report: Progress) => Promise<T>,
): Promise<T> {
  let shown = '';
  const draw = (line: string): void => {
    if (canRedraw && line !== shown) stderr(ERASE_LINE + line);
    shown = line;
  };
  draw(`${label}...`);
  try {
    return await work((done, total) =>
      draw(`${label}: ${Math.floor((100 * done) / Math.max(1, done, total))}%`),
    );
  } finally {
    draw('');
  }
}
