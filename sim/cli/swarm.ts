// `--seeds`: runs a swarm of seeds, then prints the verdict counts, what was reached, judged and
// excused, and a replay command for each failing seed. The exit code is that of the first failure.

import { checksInvariant } from '../check/checker.ts';
import { EXIT_CODES, VERDICTS } from '../check/verdict.ts';
import { HOUR } from '../lib/clock.ts';
import type { WorkloadChoice } from '../options/workload.ts';
import { add } from '../trace/recorder.ts';
import { REQUIRED_MARKS_SEEDS, WORKLOADS, workloadOf } from '../workloads.ts';
import { flagsText, overridesText, threadCount } from './arguments.ts';
import { inOrder } from './jobs.ts';
import type { SeedOutcome, SeedTask } from './seed.ts';
import type { Command, Session } from './session.ts';
import { Totals } from './totals.ts';

interface Tally {
  readonly verdicts: Map<string, number>;
  readonly marks: Totals;
  readonly judged: Totals;
  readonly excused: Totals;
  /** The minimum of each figure, and the seed that produced it. */
  readonly figures: Map<string, { readonly figure: number; readonly seed: number }>;
  readonly failures: string[];
  events: number;
  virtualUs: number;
  code: number;
}

export const runSwarm: Command = async (session) => {
  const { values } = session.arguments;
  const count = Number(values.seeds);
  const from = Number(values.from ?? 1);
  session.print(`seeds=${from}…${from + count - 1}${flagsText(session.arguments)}`);
  const tally: Tally = {
    verdicts: new Map(),
    marks: new Totals(),
    judged: new Totals(),
    excused: new Totals(),
    figures: new Map(),
    failures: [],
    events: 0,
    virtualUs: 0,
    code: 0,
  };
  const startMs = performance.now();
  const tasks = seedTasks(session, from, count);
  for await (const outcome of inOrder(threadCount(values), 'seed', tasks)) {
    take(session, outcome, tally);
    const done = outcome.seed - from + 1;
    session.progress(`${done}/${count} seeds, ${tally.failures.length} failed`);
  }
  session.progress('');
  printSummary(session, tally, performance.now() - startMs, count);
  return tally.code;
};

function* seedTasks(session: Session, from: number, count: number): Generator<SeedTask, void> {
  const { flags, overrides, workload } = session.arguments;
  const isChecked = flags.has('check');
  for (let seed = from; seed < from + count; seed++) yield { seed, overrides, workload, isChecked };
}

function take(session: Session, outcome: SeedOutcome, tally: Tally): void {
  const { seed, verdict, code, why } = outcome;
  tally.events += outcome.events;
  tally.virtualUs += outcome.virtualUs;
  for (const kind of ['marks', 'judged', 'excused'] as const) tally[kind].add(outcome[kind]);
  for (const [name, figure] of Object.entries(outcome.figures)) {
    const smallest = tally.figures.get(name)?.figure ?? Number.POSITIVE_INFINITY;
    if (figure < smallest) tally.figures.set(name, { figure, seed });
  }
  add(tally.verdicts, verdict, 1);
  if (code === 0) return;
  if (tally.code === 0) tally.code = code;
  const flags = flagsText(session.arguments);
  tally.failures.push(`${session.called} --seed ${seed}${flags}   # ${why}`);
}

function printSummary(session: Session, tally: Tally, hostMs: number, count: number): void {
  const rows = [...VERDICTS, 'nondeterministic'].filter((name) => tally.verdicts.has(name));
  for (const name of rows) {
    session.print(`${name.padEnd(18)}${String(tally.verdicts.get(name)).padStart(8)}`);
  }
  session.print(`${'seeds'.padStart(6)}${'times'.padStart(9)}  probe`);
  const { marks, judged, excused } = tally;
  const totals = [...marks.rows(), ...judged.rows('judged by '), ...excused.rows('excused by ')];
  for (const line of totals) session.print(line);
  for (const [name, { figure, seed }] of tally.figures) {
    session.print(`${name}: ${figure} (seed ${seed})`);
  }
  const hours = (tally.virtualUs / HOUR).toFixed(1);
  session.print(
    `${count} seeds in ${(hostMs / 1000).toFixed(1)} s: ${tally.events} events, ${hours} virtual hours`,
  );
  // A small swarm, or one with overridden options, need not reach every required mark.
  const isFullRun =
    count >= REQUIRED_MARKS_SEEDS && overridesText(session.arguments.overrides) === '';
  const gaps = isFullRun ? coverageGaps(tally, session.arguments.workload) : [];
  for (const gap of gaps) session.print(gap);
  if (gaps.length > 0 && tally.code === 0) tally.code = EXIT_CODES.safety;
  for (const failure of tally.failures) session.print(failure);
  const { length } = tally.failures;
  if (length > 0) session.print(`verdict: ${length} failed`);
  else session.print(tally.code === 0 ? 'verdict pass' : 'verdict: a required probe was missed');
}

/** The required marks that no seed reached, and the checkers that judged nothing. */
export function coverageGaps(
  { marks, judged }: Pick<Tally, 'marks' | 'judged'>,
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
