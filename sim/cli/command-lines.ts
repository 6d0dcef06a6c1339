// The commands that a report suggests: to replay a run, and to trace, draw and shrink a failure.

import { shellWord } from '../../io/printable.ts';
import { commandRow } from '../report/layout.ts';
import { flagsText } from './arguments.ts';
import type { Session } from './session.ts';

export function replayLines(session: Session): readonly string[] {
  return commandRow('Replay', [...sameRun(session), ...limitOf(session)]);
}

/** `event` is the number of the failing event, and `events` is the length of the run. */
export function debugLines(session: Session, event: number, events: number): readonly string[] {
  const [run, limit] = [sameRun(session), limitOf(session)];
  // One more event than the failing one lets the run reach a check that follows it.
  const traceLimit = events > event + 1 ? [`--max-events ${event + 1}`] : limit;
  return [
    ...commandRow('Trace', [...run, '--trace', ...traceLimit]),
    ...commandRow('Draw', [...run, ...limit, '--html run.html']),
    ...commandRow('Shrink', [...run, '--shrink', '--out failure.toml']),
  ];
}

export function replayFile(called: string, file: string): readonly string[] {
  return [called, `--replay ${shellWord(file)}`];
}

function sameRun({ called, arguments: given }: Session): readonly string[] {
  const { replay, seed = '1' } = given.values;
  if (replay !== undefined) return replayFile(called, replay);
  return [called, ...`--seed ${seed}${flagsText(given)}`.split(/ (?=--)/)];
}

function limitOf({ arguments: { values } }: Session): readonly string[] {
  return values['max-events'] === undefined ? [] : [`--max-events ${values['max-events']}`];
}
