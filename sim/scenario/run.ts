// Runs a scenario and checks the result against every expectation in its file: the verdict or
// violated invariant, each text in `shows`, and the golden trace.

import { unreachable } from '../../core/lib/assert.ts';
import type { Result } from '../check/verdict.ts';
import { TRACERS } from '../features.ts';
import { run, type Setup } from '../run.ts';
import { THROWS } from '../trace/failure.ts';
import { describe, timeText } from '../trace/line.ts';
import type { TraceSink } from '../trace/recorder.ts';
import type { Observation } from '../world/observation.ts';
import type { Expectation, Golden, Scenario } from './scenario.ts';
import type { PlanResult } from './shrink-search.ts';

export interface ScenarioOutcome {
  readonly result: Result;
  /** Why the scenario failed. Undefined if it passed. */
  readonly problem?: string;
  /** This run's golden trace, if the scenario has one. */
  readonly golden?: Golden;
  /** It passed only in a run that went on after the first violation. */
  readonly isMetLater?: true;
}

/** The distinct invariants that a run violated. */
export function violated({ failure, violations }: Result): readonly string[] {
  const invariants = violations.map(({ invariant }) => invariant);
  return [...new Set(failure === undefined ? invariants : [THROWS, ...invariants])];
}

export function hasViolated(result: Result, invariant: string): boolean {
  return violated(result).includes(invariant);
}

/** Summarizes a run for the shrinker. */
export function outcomeOf(result: Result): PlanResult {
  const isCrash = result.failure !== undefined;
  return {
    invariants: violated(result),
    events: result.events,
    messageFaults: result.messageFaults,
    brokenAtUs: isCrash ? result.virtualUs : (result.violations[0]?.atUs ?? 0),
  };
}

/** Golden lines are meant for scenarios that are small enough to read. */
const MAX_GOLDEN_LINES = 200;
/** A scenario with `violates` must meet its expectations within this many violations. */
const MAX_VIOLATIONS = 10;

/**
 * The run stops at its first violation. If the scenario expects something that comes later, a
 * second run without the trace sink goes on to look for it.
 */
export function judge(scenario: Scenario, setup: Setup): ScenarioOutcome {
  const first = judgeRun(scenario, setup);
  const { result, problem } = first;
  const mayBeLater = scenario.expectation.kind === 'violates' && result.violations.length > 0;
  if (problem === undefined || !mayBeLater) return first;
  const longer = judgeRun(scenario, {
    ...setup,
    traceSink: () => {},
    maxViolations: MAX_VIOLATIONS,
  });
  if (longer.problem === undefined) return { ...longer, result, isMetLater: true };
  // A golden trace is rewritten from the shortest run that meets the other expectations.
  return first.isOnlyGoldenWrong ? first : { ...longer, result };
}

function judgeRun(
  scenario: Scenario,
  setup: Setup,
): ScenarioOutcome & { readonly isOnlyGoldenWrong: boolean } {
  const matcher = new TraceMatcher(scenario);
  const result = run(scenario.plan, {
    ...setup,
    traceSink: (seen, index, hash, world) => {
      matcher.sink(seen, index, hash, world);
      setup.traceSink?.(seen, index, hash, world);
    },
  });
  const golden = matcher.goldenOf(result);
  const unmet = refuseOutcome(scenario.expectation, result) ?? matcher.missing();
  const problem = unmet ?? refuseGolden(scenario.golden, golden);
  return {
    result,
    isOnlyGoldenWrong: problem !== unmet,
    ...(problem !== undefined && { problem }),
    ...(golden !== undefined && { golden }),
  };
}

/** Matches the trace against `shows`, and collects the golden lines. */
class TraceMatcher {
  readonly #scenario: Scenario;
  readonly #kinds: ReadonlySet<string>;
  readonly #lines: string[] = [];
  #shown = 0;

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
    this.#kinds = new Set(scenario.golden?.lines?.kinds);
  }

  get sink(): TraceSink {
    return (seen) => {
      this.#listen(seen);
      if (this.#kinds.has(seen.kind) && this.#lines.length < MAX_GOLDEN_LINES) {
        this.#lines.push(goldenLine(seen));
      }
    };
  }

  /** Reports the first text in `shows` that the trace did not contain in order. */
  missing(): string | undefined {
    const { shows } = this.#scenario;
    const text = shows[this.#shown];
    if (text === undefined) return undefined;
    const before = shows[this.#shown - 1];
    const after = before === undefined ? '' : ` after ${JSON.stringify(before)}`;
    return `the trace does not show ${JSON.stringify(text)}${after}; check it with --trace`;
  }

  goldenOf({ traceHash }: Result): Golden | undefined {
    const { golden } = this.#scenario;
    if (golden === undefined) return undefined;
    const text = this.#lines.map((line) => `${line}\n`).join('');
    return {
      ...(golden.hash !== undefined && { hash: traceHash }),
      ...(golden.lines !== undefined && { lines: { kinds: golden.lines.kinds, text } }),
    };
  }

  #listen(seen: Observation): void {
    const { shows } = this.#scenario;
    if (this.#shown >= shows.length) return;
    const text = eventText(seen);
    while (this.#shown < shows.length && text.includes(shows[this.#shown]!)) this.#shown++;
  }
}

/** The text that `shows` is matched against: who, kind, what and details, space-separated. */
export function eventText(seen: Observation): string {
  const { who, what, details } = describe(seen, TRACERS);
  return [who, seen.kind, what, details].filter((part) => part !== '').join(' ');
}

/** A trace line without its event number, so that unrelated events do not change it. */
function goldenLine(seen: Observation): string {
  const { who, what, details } = describe(seen, TRACERS);
  const head = `${timeText(seen.atUs).padStart(15)}  ${who.padEnd(4)}${seen.kind.padEnd(9)}`;
  return `${head} ${what}${details === '' ? '' : `  ${details}`}`.trimEnd();
}

function refuseOutcome(expectation: Expectation, result: Result): string | undefined {
  const invariants = violated(result);
  const actual = result.failure?.split('\n')[0] ?? [result.verdict, ...invariants].join('; ');
  switch (expectation.kind) {
    case 'pass':
      return result.verdict === 'pass' ? undefined : `expected to pass, but: ${actual}`;
    case 'violates':
      if (hasViolated(result, expectation.invariant)) return undefined;
      return `expected to violate ${JSON.stringify(expectation.invariant)}, but: ${actual}`;
    default:
      return unreachable(expectation);
  }
}

function refuseGolden(expected: Golden | undefined, is: Golden | undefined): string | undefined {
  if (expected?.hash !== is?.hash) {
    return `the trace hash was ${expected?.hash} and is ${is?.hash}; review it, then use --rewrite`;
  }
  const was = expected?.lines?.text ?? '';
  const now = is?.lines?.text ?? '';
  if (was === now) return undefined;
  const oldLines = was.split('\n');
  const newLines = now.split('\n');
  const at = newLines.findIndex((line, index) => line !== oldLines[index]);
  const index = at < 0 ? newLines.length : at;
  const before = oldLines[index] ?? '(end)';
  const after = newLines[index] ?? '(end)';
  return `golden line ${index + 1} was ${before.trim()} and is ${after.trim()}; review it, then use --rewrite`;
}
