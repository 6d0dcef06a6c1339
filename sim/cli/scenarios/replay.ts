// `--replay FILE`: runs a scenario file and reports whether the outcome is as expected. `--trace`,
// `--html`, `--check` and `--shrink` work as they do for a seed. Exits with 0 if the outcome is as
// expected, even if that is a violation.

import { FileError, readTextFile } from '../../../io/files/operator-file.ts';
import { USAGE_CODE } from '../../check/verdict.ts';
import { row } from '../../report/layout.ts';
import type { Setup } from '../../run.ts';
import { judge, type ScenarioOutcome } from '../../scenario/run.ts';
import { readScenario, type Scenario, ScenarioError } from '../../scenario/scenario.ts';
import type { Command, Session } from '../command/session.ts';
import { shrinkPlan } from '../run/shrink.ts';
import { NOT_DETERMINISTIC, printOptions, runAndReport } from '../run/single-run.ts';

export const replay: Command = (session) => {
  const file = session.arguments.values.replay!;
  const scenario = loadScenario(session, file);
  if (scenario === undefined) return USAGE_CODE;
  const { plan } = scenario;
  printOptions(session, plan, `scenario=${file} `);
  if (session.arguments.flags.has('shrink')) return shrinkPlan(session, plan);
  return replayScenario(session, scenario);
};

export function replayScenario(session: Session, scenario: Scenario): number {
  let isAsExpected: boolean | undefined;
  const code = runAndReport(session, scenario.plan, (setup) => {
    const judged = judge(scenario, setup);
    // Only the first run counts: a rerun for a report may stop early.
    isAsExpected ??= judged.problem === undefined;
    return { result: judged.result, notes: row('Scenario', outcomeText(judged, setup)) };
  });
  if (code === NOT_DETERMINISTIC) return code;
  return isAsExpected ? 0 : code || EXIT_UNEXPECTED;
}

function outcomeText(
  { result, problem, isMetLater }: ScenarioOutcome,
  { maxEvents = Infinity }: Setup,
): string {
  if (isMetLater) return 'as expected, in a second run that went on after this violation';
  if (problem === undefined) return 'as expected';
  const isCutShort = result.verdict === 'pass' && result.events >= maxEvents;
  return isCutShort ? 'not checked: --max-events stopped the run' : `not as expected: ${problem}`;
}

/** The run passed, but the scenario expected a violation or a different trace. */
const EXIT_UNEXPECTED = 3;

/** Prints the error and returns undefined if the file is unreadable or invalid. */
export function loadScenario(session: Session, file: string): Scenario | undefined {
  try {
    return readScenario(readTextFile(file), file);
  } catch (error) {
    if (!(error instanceof FileError || error instanceof ScenarioError)) throw error;
    session.print(error.message);
    return undefined;
  }
}
