// `--shrink`: reduces a failing run to a scenario file of explicit decisions that reproduces the
// same violation.

import { existsSync, realpathSync, statSync } from 'node:fs';
import { EXIT_CODES } from '../../check/verdict.ts';
import type { Plan } from '../../plan/plan.ts';
import { commandRow, row } from '../../report/layout.ts';
import { outcomeOf } from '../../scenario/run.ts';
import { shrink, shrunkScenario, shrunkText } from '../../scenario/shrink.ts';
import type { Attempt, ShrinkOptions } from '../../scenario/shrink-search.ts';
import { defaultPlan } from '../../workloads.ts';
import { replayFile } from '../command/command-lines.ts';
import { UsageError, writeOutput } from '../command/output-file.ts';
import type { Command, Session } from '../command/session.ts';
import { runPlan } from '../setup.ts';
import { headline, printOptions } from './single-run.ts';

const MAX_RUNS = 600;

export const shrinkSeed: Command = (session) => {
  const { values, overrides, workload } = session.arguments;
  const plan = defaultPlan(Number(values.seed ?? 1), overrides, workload);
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
  const attempt: Attempt = (candidate, maxEvents) => outcomeOf(runPlan(candidate, maxEvents));
  const shrunk = shrink(plan, attempt, shrinkOptions(session));
  session.progress('');
  if (shrunk === undefined) {
    print(row('Shrunk', 'nothing: the run passes'));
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
  return EXIT_CODES[runPlan(shrunk.plan).verdict];
}

export function shrinkOptions(session: Session): ShrinkOptions {
  return {
    maxRuns: MAX_RUNS,
    progress: ({ runs, events }) => session.progress(`${runs} runs, ${events} events`),
  };
}

/** Only the scenario that is being shrunk may be replaced, or an empty file such as mktemp's. */
function checkOutput(session: Session): void {
  const { out, replay } = session.arguments.values;
  if (out === undefined || !existsSync(out) || statSync(out).size === 0) return;
  if (replay !== undefined && realpathSync(replay) === realpathSync(out)) return;
  throw new UsageError(`${out} already exists; delete it, or give --out another file name`);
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
