// `--shrink`: reduces a failing run to a scenario file of explicit decisions that reproduces the
// same violation.

import { writeFileSync } from 'node:fs';
import { EXIT_CODES } from '../check/verdict.ts';
import { optionsText } from '../plan/options.ts';
import type { Plan } from '../plan/plan.ts';
import { defaultPlan } from '../registry.ts';
import { run } from '../run.ts';
import { outcomeOf } from '../scenario/run.ts';
import { shrink, shrunkScenario, shrunkText } from '../scenario/shrink.ts';
import type { Attempt } from '../scenario/shrink-search.ts';
import { setupOf } from './registry.ts';
import type { Command, Session } from './session.ts';

const MAX_RUNS = 600;

export const shrinkSeed: Command = (session) => {
  const { values, overrides, workload } = session.arguments;
  const plan = defaultPlan(Number(values.seed ?? 1), overrides, workload);
  session.print(`seed=${plan.seed} ${optionsText(plan.options)}`);
  return shrinkPlan(session, plan);
};

/** Writes the shrunk scenario to `--out` or prints it. Returns the exit code of its verdict. */
export function shrinkPlan(session: Session, plan: Plan): number {
  const attempt: Attempt = (candidate, maxEvents) => {
    return outcomeOf(run(candidate, { ...setupOf(plan), maxEvents }));
  };
  const shrunk = shrink(plan, attempt, {
    maxRuns: MAX_RUNS,
    progress: ({ runs, events }) => session.progress(`${runs} runs, ${events} events`),
  });
  session.progress('');
  if (shrunk === undefined) {
    session.print('nothing broke, so there is nothing to shrink');
    return 0;
  }
  const text = shrunkScenario(shrunk);
  const { out } = session.arguments.values;
  if (out === undefined) session.print(`\n${text}`);
  else writeFileSync(out, text);
  session.print(shrunkText(shrunk));
  session.print(`broken: ${shrunk.promise}`);
  if (out !== undefined) session.print(`${session.called} --replay ${out}   # fill in its why`);
  return EXIT_CODES[run(shrunk.plan, setupOf(plan)).verdict];
}
