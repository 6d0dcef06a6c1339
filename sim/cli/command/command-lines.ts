// The commands that a report suggests: to replay a run, and to trace, draw and shrink a failure.

import { shellWord } from '../../../io/printable.ts';
import { commandRow } from '../../report/layout.ts';
import { flagsText, seedOf } from './arguments.ts';
import { unusedName } from './output-file.ts';
import type { Session } from './session.ts';

export function replayLines(session: Session): readonly string[] {
  return commandRow('Replay', [...sameRun(session), ...limitOf(session)]);
}

/** `event` is the number of the event that the report quotes, and `events` is the length of the run. */
export function debugLines(session: Session, event: number, events: number): readonly string[] {
  const run = sameRun(session);
  const limit = limitOf(session);
  // One more event than the failing one lets the run reach a check that follows it.
  const traceLimit = events > event + 1 ? [`--max-events ${event + 1}`] : limit;
  return [
    ...commandRow('Trace', [...run, '--trace', ...traceLimit]),
    ...commandRow('Draw', [...run, ...limit, '--html run.html']),
    ...(session.arguments.flags.has('undo')
      ? []
      : commandRow('Shrink', [...run, '--shrink', `--out ${unusedName('failure', '.toml')}`])),
  ];
}

export function replayFile(called: string, file: string): readonly string[] {
  return [called, `--replay ${shellWord(file)}`];
}

/** Runs one seed with the options of this session. */
export function seedCommand(
  { called, arguments: given }: Session,
  seed: number,
): readonly string[] {
  return [called, ...`--seed ${seed}${flagsText(given)}`.split(/ (?=--)/)];
}

/** Runs other seeds in the same way as this session's swarm. */
export function swarmCommand(session: Session, from: number, count: number): readonly string[] {
  const { values, flags } = session.arguments;
  return [
    session.called,
    ...`--seeds ${count} --from ${from}${flagsText(session.arguments)}`.split(/ (?=--)/),
    ...(values.jobs === undefined ? [] : [`--jobs ${values.jobs}`]),
    ...[...flags].map((flag) => `--${flag}`),
  ];
}

function sameRun(session: Session): readonly string[] {
  const { values, flags } = session.arguments;
  if (values.replay === undefined) return seedCommand(session, seedOf(values));
  return [...replayFile(session.called, values.replay), ...(flags.has('undo') ? ['--undo'] : [])];
}

function limitOf({ arguments: { values } }: Session): readonly string[] {
  return values['max-events'] === undefined ? [] : [`--max-events ${values['max-events']}`];
}
