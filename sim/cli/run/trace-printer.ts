// Prints `--trace`. A line that is too wide for the terminal is wrapped below its kind.
// Invariant: a file or a pipe gets one line per event.

import { wrap } from '../../../io/printable.ts';
import { TRACERS } from '../../features.ts';
import { formatLine, KIND_COLUMN, TRACE_LEGEND } from '../../trace/line.ts';
import type { Observation } from '../../world/observation.ts';
import type { Session } from '../command/session.ts';

/** Prints the legend, and returns the function that prints an event. */
export function tracePrinter(session: Session): (seen: Observation, index: number) => void {
  const print = (line: string): void => session.print(fit(line, session.width));
  for (const line of TRACE_LEGEND) print(line);
  return (seen, index) => print(formatLine(seen, index, TRACERS));
}

function fit(line: string, width = Infinity): string {
  if (line.length <= width) return line;
  const text = line.slice(KIND_COLUMN).replace(/(?<=^.{10,}) {2,}/, ': ');
  const lines = wrap(text, width - KIND_COLUMN - 2);
  return line.slice(0, KIND_COLUMN) + lines.join(`\n${' '.repeat(KIND_COLUMN + 2)}`);
}
