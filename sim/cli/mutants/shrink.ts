// `--mutants --shrink`: prints how far each mutant's failing run can be shrunk, and the average
// over all selected mutants.

import { EXIT_CODES, USAGE_CODE } from '../../check/verdict.ts';
import { MUTANTS } from '../../mutants/all.ts';
import type { ShrunkDefect } from '../../mutants/shrink.ts';
import { threadCount } from '../command/arguments.ts';
import { interruptedVerdict, signalCode } from '../command/interruption.ts';
import type { Command, Session } from '../command/session.ts';
import { inOrder } from '../jobs/jobs.ts';

/** The limit on the average size of a shrunk run, as a percentage of its original events. */
const MAX_PERCENT = 20;

export const shrinkMutants: Command = async (session) => {
  const { values } = session.arguments;
  const { only = '' } = values;
  const chosen = MUTANTS.filter(({ name }) => name.includes(only));
  if (chosen.length === 0) {
    session.print(`no mutant has "${only}" in its name`);
    return USAGE_CODE;
  }
  session.print(' steps  became percent  runs  mutant');
  let done = 0;
  const percents: number[] = [];
  session.progress(`0/${chosen.length} mutants`);
  const tasks = chosen.map(({ name }) => ({ name }));
  for await (const [shrunk, index] of inOrder(threadCount(values), 'smallestRun', tasks)) {
    session.progress('');
    percents.push(...report(session, chosen[index]!.name, shrunk));
    session.progress(`${++done}/${chosen.length} mutants`);
  }
  session.progress('');
  const average = percents.reduce((sum, each) => sum + each, 0) / Math.max(1, percents.length);
  const isGood = percents.length === chosen.length && average <= MAX_PERCENT;
  session.print(
    `${percents.length} of ${chosen.length} runs shrunk, with the same violations, ` +
      `on average to ${average.toFixed(1)} % of their steps`,
  );
  if (done === chosen.length) return isGood ? 0 : EXIT_CODES.safety;
  session.print(interruptedVerdict(done - percents.length));
  return percents.length === done ? signalCode() : EXIT_CODES.safety;
};

/** Prints a row. Returns the percentage of events left, or nothing if shrinking failed. */
function report(
  session: Session,
  name: string,
  shrunk: ShrunkDefect | undefined,
): readonly number[] {
  if (shrunk === undefined) {
    session.print(`${'never'.padStart(29)}  ${name}`);
    return [];
  }
  const { eventsBefore, eventsAfter, runs } = shrunk;
  const percent = (100 * eventsAfter) / eventsBefore;
  const columns = [String(eventsBefore), String(eventsAfter), percent.toFixed(1), String(runs)];
  session.print(`${columns.map((text) => text.padStart(6)).join(' ')}  ${name}`);
  return [percent];
}
