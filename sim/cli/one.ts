// Runs one seed and prints the result. The first line gives the seed and every option; the last
// lines give the counts, the time, the trace hash and the verdict.

import type { Violation } from '../check/checker.ts';
import { EXIT_CODES, type Result } from '../check/verdict.ts';
import { SECOND } from '../lib/clock.ts';
import { optionsText } from '../plan/options.ts';
import type { Plan } from '../plan/plan.ts';
import { describeDecision } from '../plan/text.ts';
import { defaultPlan } from '../registry.ts';
import { run, type Setup } from '../run.ts';
import { checkDeterminism } from '../trace/compare.ts';
import { DiagramBuilder } from '../trace/diagram.ts';
import { lineOf, TRACE_LEGEND, timeText } from '../trace/line.ts';
import type { TraceSink } from '../trace/recorder.ts';
import { writePage } from './page.ts';
import { setupOf } from './registry.ts';
import type { Command, Session } from './session.ts';

/** Exit code when two runs of one plan differ. */
export const NOT_DETERMINISTIC = 5;

export const runOne: Command = (session) => {
  const { values, flags, overrides, workload } = session.arguments;
  const plan = defaultPlan(Number(values.seed ?? 1), overrides, workload);
  session.print(`seed=${plan.seed} ${optionsText(plan.options)}`);
  if (flags.has('plan')) {
    for (const decision of plan.decisions) {
      const { who, what, details } = describeDecision(decision);
      session.print(`${timeText(decision.atUs)} ${who.padEnd(4)} ${what} ${details}`);
    }
    return 0;
  }
  return tell(session, plan);
};

/** Runs a plan with one call of `execute`, prints the result and returns the exit code. */
export function tell(
  session: Session,
  plan: Plan,
  execute: (cast: Setup) => Result = (cast) => run(plan, cast),
): number {
  const { values, flags } = session.arguments;
  const startMs = performance.now();
  if (flags.has('trace')) for (const line of TRACE_LEGEND) session.print(line);
  const maxEvents = values['max-events'];
  const diagram = values.html === undefined ? undefined : new DiagramBuilder(plan);
  const sinks: TraceSink[] = diagram === undefined ? [] : [diagram.sink];
  if (flags.has('trace')) sinks.push((seen, index) => session.print(lineOf(seen, index)));
  const result = execute({
    ...setupOf(plan),
    ...(sinks.length > 0 && {
      traceSink: (seen, index, hash) => {
        for (const sink of sinks) sink(seen, index, hash);
      },
    }),
    ...(maxEvents !== undefined && { maxEvents: Number(maxEvents) }),
  });
  const hostMs = performance.now() - startMs;
  if (diagram !== undefined) writePage(values.html!, diagram.finish(result));
  const divergence = flags.has('check') ? check(plan, result, maxEvents === undefined) : undefined;
  printResult(session, result, hostMs);
  if (divergence !== undefined) {
    for (const line of divergence) session.print(line);
    return NOT_DETERMINISTIC;
  }
  return EXIT_CODES[result.verdict];
}

/**
 * Reruns the plan to check determinism. Returns a description of the first difference, or
 * undefined. The trace hash covers every step, so the slow event-by-event comparison is needed only
 * if the hashes differ, or if `result` is from a run that was cut short (`isWhole` false).
 */
export function check(plan: Plan, result: Result, isWhole = true): readonly string[] | undefined {
  const second = isWhole ? run(plan, setupOf(plan)).traceHash : undefined;
  if (second === result.traceHash) return undefined;
  const again = checkDeterminism((traceSink) => {
    run(plan, { ...setupOf(plan), traceSink });
  });
  if (again.divergence !== undefined) return again.divergence;
  if (!isWhole) return undefined;
  return [`the trace hashes were ${result.traceHash}, ${second}, and twice ${again.hash}`];
}

function printResult(session: Session, result: Result, hostMs: number): void {
  if (result.failure !== undefined) session.print(result.failure);
  for (const violation of result.violations) printViolation(session, violation);
  session.print(`counts ${pairs(result.counts)}`);
  session.print(`marks ${pairs(result.marks)}`);
  if (Object.keys(result.figures).length > 0) session.print(`figures ${pairs(result.figures)}`);
  const virtualSecs = Math.round(result.virtualUs / SECOND);
  const perSecond = Math.round((result.events / hostMs) * 1000);
  const faster = Math.round(result.virtualUs / 1000 / hostMs);
  session.print(
    `virtual time ${virtualSecs} s, ${result.events} events ` +
      `(${Math.round(hostMs)} ms: ${perSecond} events/s, ${faster} times real time)`,
  );
  session.print(`trace hash ${result.traceHash}`);
  session.print(`verdict ${result.verdict}`);
}

export function printViolation(session: Session, violation: Violation): void {
  const nodes = violation.nodes.map((node) => `n${node}`).join(', ');
  const where = nodes === '' ? '' : ` at ${nodes}`;
  session.print(`broken: ${violation.promise}${where}, ${timeText(violation.atUs)}`);
  session.print(`  found by ${violation.checker}`);
  for (const line of violation.explanation) session.print(`  ${line}`);
}

function pairs(counts: { readonly [name: string]: number }): string {
  const text = Object.entries(counts).map(
    ([name, count]) => `${name.replaceAll(' ', '-')}=${count}`,
  );
  return text.length === 0 ? 'none' : text.join(' ');
}
