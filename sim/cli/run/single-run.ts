// Runs one seed and prints its story, followed by a report if it failed. The last two lines are
// always the trace hash and the verdict. `--verbose` adds every option, count and probe.

import { EXIT_CODES, type Result, type Verdict } from '../../check/verdict.ts';
import { TRACERS } from '../../features.ts';
import { SECOND } from '../../lib/clock.ts';
import { optionsText } from '../../plan/options.ts';
import type { Plan } from '../../plan/plan.ts';
import { describeDecision } from '../../plan/text.ts';
import { failureLines } from '../../report/failure-report.ts';
import { bulletRow, paragraph, row } from '../../report/layout.ts';
import { run, type Setup } from '../../run.ts';
import { checkDeterminism } from '../../trace/compare.ts';
import { quotedEvent } from '../../trace/failure.ts';
import { timeText } from '../../trace/line.ts';
import { defaultPlan } from '../../workloads.ts';
import { seedOf } from '../command/arguments.ts';
import { debugLines, replayLines } from '../command/command-lines.ts';
import type { Command, Session } from '../command/session.ts';
import { revisionText } from '../revision.ts';
import { runPlan, setupOf } from '../setup.ts';
import { attended } from './progress.ts';
import { type Execute, watch } from './watch.ts';

/** Exit code when two runs of one plan differ. */
export const NOT_DETERMINISTIC = 5;

const FAILURE_REASONS: { readonly [V in Exclude<Verdict, 'pass'>]: string } = {
  crash: 'the core threw an exception',
  safety: 'an invariant was violated',
  liveness: 'the cluster did not recover in time',
};

export const runOne: Command = (session) => {
  const { values, flags, overrides, workload } = session.arguments;
  const plan = defaultPlan(seedOf(values), overrides, workload);
  printOptions(session, plan);
  if (!flags.has('plan')) return runAndReport(session, plan);
  for (const decision of plan.decisions) {
    const { who, what, details } = describeDecision(decision);
    session.print(`${timeText(decision.atUs)} ${who.padEnd(4)} ${what} ${details}`);
  }
  return 0;
};

/** Prints every option, with `--verbose` or `--plan`. */
export function printOptions(session: Session, plan: Plan, prefix = ''): void {
  const { flags } = session.arguments;
  if (!flags.has('verbose') && !flags.has('plan')) return;
  const text = `${prefix}seed=${plan.seed} ${optionsText(plan.options)}`;
  for (const line of paragraph(text)) session.print(line);
}

export function headline({ seed }: Plan): readonly string[] {
  return row('Akamu', `simulation of seed ${seed}, ${revisionText()}`);
}

/** Runs a plan, prints the result and returns the exit code. Reruns use `execute` as well. */
export function runAndReport(
  session: Session,
  plan: Plan,
  execute: Execute = (setup) => ({ result: run(plan, setup) }),
): number {
  const { values, flags } = session.arguments;
  const maxEvents = Number(values['max-events'] ?? Number.POSITIVE_INFINITY);
  const setup = { ...setupOf(plan), maxEvents };
  const { result, notes, story, failures, traceLines, hostMs } = watch(
    session,
    plan,
    setup,
    execute,
  );
  const isComplete = values['max-events'] === undefined;
  const divergence = flags.has('check')
    ? check(plan, result, isComplete, attended(session, plan, 'Second run'))
    : undefined;

  const closing = [
    ...(values.html === undefined ? [] : row('Diagram', `saved to ${values.html}`)),
    ...(flags.has('check') ? determinismLines(divergence) : []),
    ...resultLines(result, divergence === undefined),
    ...notes,
    `trace hash ${result.traceHash}`,
    `verdict ${result.verdict}`,
  ];
  const ending = { result, isCutShort: result.events > maxEvents };
  const lines = [
    ...(flags.has('verbose') ? detailLines(result, hostMs) : []),
    ...headline(plan),
    ...story.lines(ending),
    ...replayLines(session),
    ...failureLines(
      failures,
      (event) => traceLines.get(event) ?? String(event),
      flags.has('verbose'),
    ),
    ...(failures.length === 0 ? [] : debugLines(session, quotedEvent(failures[0]!), result.events)),
    ...closing,
  ];
  for (const line of lines) session.print(line);
  return divergence === undefined ? EXIT_CODES[result.verdict] : NOT_DETERMINISTIC;
}

/**
 * Reruns the plan to check determinism. Returns a description of the first difference, or
 * undefined. The trace hash covers every step, so the slow event-by-event comparison is needed only
 * if the hashes differ, or if `result` is from a run that was cut short (`isComplete` false).
 */
export function check(
  plan: Plan,
  result: Result,
  isComplete = true,
  observers: Partial<Setup> = {},
): readonly string[] | undefined {
  const second = isComplete ? runPlan(plan, observers).traceHash : undefined;
  if (second === result.traceHash) return undefined;
  const again = checkDeterminism((traceSink) => {
    run(plan, { ...setupOf(plan), traceSink });
  }, TRACERS);
  if (again.divergence !== undefined) return again.divergence;
  if (!isComplete) return undefined;
  return [`the trace hashes were ${result.traceHash}, ${second}, and twice ${again.hash}`];
}

function determinismLines(divergence: readonly string[] | undefined): readonly string[] {
  if (divergence === undefined) return row('Rerun', 'identical, so the run is deterministic');
  return [
    ...row('Rerun', 'differs, so the run is not deterministic'),
    ...bulletRow('', divergence),
  ];
}

function resultLines({ verdict }: Result, isDeterministic: boolean): readonly string[] {
  const reasons = [
    ...(verdict === 'pass' ? [] : [FAILURE_REASONS[verdict]]),
    ...(isDeterministic ? [] : ['the two runs differ']),
  ];
  return reasons.length === 0 ? [] : row('Result', `FAILED: ${reasons.join(', and ')}`);
}

function detailLines(result: Result, hostMs: number): readonly string[] {
  const virtualSecs = Math.round(result.virtualUs / SECOND);
  const perSecond = Math.round((result.events / hostMs) * 1000);
  const faster = Math.round(result.virtualUs / 1000 / hostMs);
  return [
    `checkers ${pairs(result.judged)}`,
    `allowances ${pairs(result.excused)}`,
    `counts ${pairs(result.counts)}`,
    `marks ${pairs(result.marks)}`,
    ...(Object.keys(result.figures).length > 0 ? [`figures ${pairs(result.figures)}`] : []),
    `virtual time ${virtualSecs} s, ${result.events} events ` +
      `(${Math.round(hostMs)} ms: ${perSecond} events/s, ${faster} times real time)`,
  ];
}

function pairs(counts: { readonly [name: string]: number }): string {
  const text = Object.entries(counts).map(
    ([name, count]) => `${name.replaceAll(' ', '-')}=${count}`,
  );
  return text.length === 0 ? 'none' : text.join(' ');
}
