// `--shrink`: reduces a failing run to a scenario file of explicit decisions that reproduces the
// same violation. If it is interrupted, the result is the smallest failing run so far.

import { existsSync, realpathSync, statSync } from 'node:fs';
import { shellWord } from '../../../io/printable.ts';
import { EXIT_CODES } from '../../check/verdict.ts';
import type { Plan } from '../../plan/plan.ts';
import { commandRow, countText, row } from '../../report/layout.ts';
import type { Setup } from '../../run.ts';
import { outcomeOf } from '../../scenario/run.ts';
import { type Shrunk, shrink, shrunkScenario, shrunkText } from '../../scenario/shrink.ts';
import type { Attempt, PlanResult, ShrinkOptions } from '../../scenario/shrink-search.ts';
import { defaultPlan } from '../../workloads.ts';
import { seedOf } from '../command/arguments.ts';
import { replayFile } from '../command/command-lines.ts';
import { UsageError, writeOutput } from '../command/output-file.ts';
import type { Command, Session } from '../command/session.ts';
import { runPlan } from '../setup.ts';
import { attended } from './progress.ts';
import { headline, printOptions } from './single-run.ts';

const MAX_RUNS = 600;

export const shrinkSeed: Command = (session) => {
  const { values, overrides, workload } = session.arguments;
  const plan = defaultPlan(seedOf(values), overrides, workload);
  printOptions(session, plan);
  return shrinkPlan(session, plan);
};

/** Writes the shrunk scenario to `--out` or prints it. Returns the exit code of its verdict. */
export function shrinkPlan(session: Session, plan: Plan): number {
  const print = (lines: readonly string[]): void => {
    for (const line of lines) session.print(line);
  };
  checkOutput(session);
  print(headline(plan));
  const shrunk = shrinkAttended(session, plan, (candidate, setup) =>
    outcomeOf(runPlan(candidate, setup)),
  );
  if (shrunk === undefined) {
    const why = session.isInterrupted?.()
      ? 'interrupted before the run had failed; repeat the command to start again'
      : 'the run passes';
    print(row('Shrunk', `nothing: ${why}`));
    return 0;
  }
  const text = shrunkScenario(shrunk);
  const { out } = session.arguments.values;
  if (out === undefined) session.print(`\n${text}`);
  print([...row('Violated', shrunk.invariant), ...row('Shrunk', shrunkText(shrunk))]);
  if (out !== undefined) {
    saveScenario(session, '--out', out, text);
    print(row('Scenario', `saved to ${out}; describe the bug in its "why"`));
    print(commandRow('Replay', replayFile(session.called, out)));
  }
  if (shrunk.isInterrupted) print(continueLines(session));
  return EXIT_CODES[runPlan(shrunk.plan, attended(session, shrunk.plan, 'Last run')).verdict];
}

/** Shrinks with a progress line, until it is done or the command is interrupted. */
export function shrinkAttended(
  session: Session,
  plan: Plan,
  execute: (candidate: Plan, setup: Partial<Setup>) => PlanResult,
  limits: Partial<ShrinkOptions> = {},
): Shrunk | undefined {
  let runs = 0;
  let best = 0;
  const attempt: Attempt = (candidate, maxEvents) => {
    const label =
      runs === 0
        ? `Seed ${plan.seed}, first run`
        : `Shrunk to ${countText(best, 'event')}, run ${runs} of ${MAX_RUNS}`;
    session.progress(label);
    const outcome = execute(candidate, { ...attended(session, candidate, label), maxEvents });
    if (runs++ === 0) best = outcome.events;
    return outcome;
  };
  return shrink(plan, attempt, {
    maxRuns: MAX_RUNS,
    isInterrupted: session.isInterrupted,
    progress: ({ events }) => {
      best = events;
    },
    ...limits,
  });
}

function continueLines({ called, arguments: { values } }: Session): readonly string[] {
  const file = values.out ?? 'failure.toml';
  const command = [...replayFile(called, file), '--shrink', `--out ${shellWord(file)}`];
  if (values.out !== undefined) return commandRow('Continue', command);
  return [
    ...row('Continue', `save the scenario above as ${file}, and run:`),
    ...commandRow('', command),
  ];
}

/** Only the scenario that is being shrunk may be replaced, or an empty file such as mktemp's. */
function checkOutput(session: Session): void {
  const { out, replay } = session.arguments.values;
  if (out === undefined || !existsSync(out) || statSync(out).size === 0) return;
  if (replay !== undefined && realpathSync(replay) === realpathSync(out)) return;
  throw new UsageError({
    problem: `${out} already exists`,
    fix: 'delete it, or give --out another file name',
  });
}

/** Shrinking is slow, so a scenario that cannot be saved is printed instead of being lost. */
export function saveScenario(session: Session, flag: string, file: string, text: string): void {
  try {
    writeOutput(flag, file, text);
  } catch (error) {
    session.print(`\n${text}`);
    throw error;
  }
}
