// Prints the diagnosis of a violation or a crash, with the trace line of its event.

import { TRACERS } from '../features.ts';
import type { Diagnosis } from '../trace/diagnosis.ts';
import { quotedEvent, THROWS } from '../trace/failure.ts';
import { formatLine, timeText } from '../trace/line.ts';
import type { TraceSink } from '../trace/recorder.ts';
import type { Observation } from '../world/observation.ts';
import { bulletRow, listRow, row } from './layout.ts';

/** Lines of a history that a short report shows. */
const MAX_HISTORY = 5;
const KEPT = 4096;

/** Keeps the latest events of a run, since a violation is usually among them. */
export class RecentEvents {
  readonly #ring: Observation[] = [];
  #count = 0;

  get sink(): TraceSink {
    return (seen) => {
      this.#ring[this.#count++ % KEPT] = seen;
    };
  }

  /** The `--trace` line of the event with this number, or undefined if it is too old. */
  line(event: number): string | undefined {
    const isKept = event > Math.max(0, this.#count - KEPT) && event <= this.#count;
    return isKept ? formatLine(this.#ring[(event - 1) % KEPT]!, event - 1, TRACERS) : undefined;
  }
}

/** Reports the first failure, or with `isVerbose` also those found before the run could stop. */
export function failureLines(
  failures: readonly Diagnosis[],
  traceLine: (event: number) => string,
  isVerbose: boolean,
): readonly string[] {
  const shown = isVerbose ? failures : failures.slice(0, 1);
  const lines = shown.flatMap((one) => [
    '',
    ...linesOf(one, traceLine(quotedEvent(one)), isVerbose),
  ]);
  // A crash decides the verdict, even if it follows a violation.
  const hasCrashed = failures.slice(shown.length).some(({ invariant }) => invariant === THROWS);
  return hasCrashed ? [...lines, ...row('Also', 'the core threw; see --verbose')] : lines;
}

function linesOf(failure: Diagnosis, traceLine: string, isVerbose: boolean): readonly string[] {
  const { invariant, checker, nodes, record, difference } = failure;
  const names = nodes.map((node) => `n${node}`);
  return [
    ...row('Failure', failure.symptom),
    ...row('Violated', invariant === THROWS ? invariant : `${invariant} (checker ${checker})`),
    ...row('Request', failure.request?.summary ?? 'none found'),
    ...row('Cause', failure.cause),
    ...(difference === undefined ? [] : row('Field', difference.field)),
    ...bulletRow('Values', difference?.values ?? []),
    ...eventLines(failure, traceLine.trim()),
    ...listRow(nodes.length === 1 ? 'Node' : 'Nodes', names),
    ...(record === undefined ? [] : row('Record', record)),
    ...bulletRow(
      invariant === THROWS ? 'Stack' : 'History',
      isVerbose ? failure.history : shortHistory(failure),
    ),
  ];
}

function eventLines({ deadline, isFinal, atUs }: Diagnosis, traceLine: string): readonly string[] {
  if (isFinal) return row('Found', `by the final check at ${timeText(atUs)}`);
  if (deadline === undefined) return row('Event', traceLine);
  const passed = `passed at ${timeText(atUs)}`;
  if (deadline.stuck === undefined)
    return row('Deadline', `${passed}; no single event is at fault`);
  return [
    ...row('Deadline', `${passed}; ${deadline.stuck.what} at this event:`),
    ...row('Event', traceLine),
  ];
}

/** A stack trace matters most at its start, and a history at its end. */
function shortHistory({ invariant, history }: Diagnosis): readonly string[] {
  const more = history.length - MAX_HISTORY;
  if (more <= 1) return history;
  if (invariant === THROWS)
    return [...history.slice(0, MAX_HISTORY), `(${more} more with --verbose)`];
  return [`(${more} earlier lines with --verbose)`, ...history.slice(more)];
}
