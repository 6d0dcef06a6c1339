// `--seeds`: runs a swarm of seeds and prints a summary. The exit code is that of the first failure.
// Invariant: an interrupted swarm reports every seed that has finished, and never passes.

import { checksInvariant } from '../../check/checker.ts';
import { EXIT_CODES } from '../../check/verdict.ts';
import type { WorkloadChoice } from '../../options/workload.ts';
import { commandRow, listRow, row } from '../../report/layout.ts';
import { REQUIRED_MARKS_SEEDS, WORKLOADS, workloadOf } from '../../workloads.ts';
import { flagsText, overridesText, threadCount } from '../command/arguments.ts';
import { swarmCommand } from '../command/command-lines.ts';
import { interruptedVerdict, signalCode } from '../command/interruption.ts';
import type { Command, Session } from '../command/session.ts';
import { inOrder } from '../jobs/jobs.ts';
import { revisionText } from '../revision.ts';
import { SwarmReport } from './report.ts';
import type { SeedTask } from './seed.ts';

export const runSwarm: Command = async (session) => {
  const { values, overrides, workload } = session.arguments;
  const count = Number(values.seeds);
  const from = Number(values.from ?? 1);
  const title = `simulation of seeds ${from} to ${from + count - 1}, ${revisionText()}`;
  const flags = flagsText(session.arguments)
    .trim()
    .split(/ (?=--)/);
  for (const line of [...row('Akamu', title), ...listRow('Options', flags, ' ')])
    session.print(line);
  const report = new SwarmReport();
  const startMs = performance.now();
  const tasks = seedTasks(session, from, count);
  let code = 0;
  let done = 0;
  let firstUnfinished = from;
  for await (const [outcome] of inOrder(threadCount(values), 'seed', tasks)) {
    report.add(outcome);
    code ||= outcome.code;
    if (outcome.seed === firstUnfinished) firstUnfinished++;
    session.progress(`${++done}/${count} seeds, ${report.failed.length} failed`);
  }
  session.progress('');
  for (const line of report.lines(session, performance.now() - startMs)) session.print(line);
  if (done < count) {
    const rest = swarmCommand(session, firstUnfinished, from + count - firstUnfinished);
    for (const line of commandRow('Continue', rest)) session.print(line);
    session.print(interruptedVerdict(report.failed.length));
    return code || signalCode();
  }
  // A small swarm, or one with overridden options, need not reach every required probe.
  const isFullRun = count >= REQUIRED_MARKS_SEEDS && overridesText(overrides) === '';
  const gaps = isFullRun ? coverageGaps(report, workload) : [];
  for (const line of gaps) session.print(line);
  if (code !== 0) session.print(`verdict: ${report.failed.length} failed`);
  else session.print(gaps.length === 0 ? 'verdict pass' : 'verdict: a required probe was missed');
  return code || (gaps.length === 0 ? 0 : EXIT_CODES.safety);
};

function* seedTasks(session: Session, from: number, count: number): Generator<SeedTask, void> {
  const { flags, overrides, workload } = session.arguments;
  const isChecked = flags.has('check');
  for (let seed = from; seed < from + count; seed++) yield { seed, overrides, workload, isChecked };
}

/** The required marks that no seed reached, and the checkers that judged nothing. */
export function coverageGaps(
  { marks, judged }: Pick<SwarmReport, 'marks' | 'judged'>,
  workload: WorkloadChoice | undefined,
): readonly string[] {
  const { requiredMarks } = workloadOf(workload === 'any' ? {} : { workload });
  // A single workload may give a shared checker nothing to judge.
  const factories =
    workload === 'any' ? Object.values(WORKLOADS).flatMap(({ checkers }) => checkers) : [];
  const names = factories
    .map((make) => make())
    .filter(checksInvariant)
    .map(({ name }) => name);
  return [
    ...marks.missing(requiredMarks).map((name) => `never reached: ${name}`),
    ...judged.missing(names).map((name) => `judged nothing: ${name}`),
  ];
}
