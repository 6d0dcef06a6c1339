// Runs a mutant seed after seed until it violates its invariant. A seed counts only if the
// unmutated build passes it with all checkers, so a false positive proves nothing.
// Invariant: a proof is a function of the mutant and the first seed.

import type { Checker } from '../check/checker.ts';
import type { Invariant } from '../check/invariants.ts';
import { type Mutant, UNCHANGED } from '../check/mutant.ts';
import type { Result } from '../check/verdict.ts';
import { type Plan, sorted } from '../plan/plan.ts';
import { run, type Setup } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import { WORLD } from './all.ts';

export interface Proof {
  /** How many seeds it took, including the last; undefined if the mutant survived. */
  readonly seeds: number | undefined;
  /** Seeds that the unmutated build fails, which therefore prove nothing. */
  readonly baselineFailures: readonly number[];
}

/** Bounds a run that never ends. */
const MAX_EVENTS = 1_000_000;

/** How thorough a proof is. */
export interface Effort {
  /** Skips the unmutated build. That is faster. */
  readonly isBrief: boolean;
}

/** Tries up to `maxSeeds` seeds, starting at `from`. */
export function prove(
  mutant: Mutant,
  from: number,
  maxSeeds: number,
  { isBrief }: Effort = { isBrief: false },
): Proof {
  const baselineFailures: number[] = [];
  for (let seed = from; seed < from + maxSeeds; seed++) {
    const plan = mutantPlan(mutant, seed);
    if (!isCaught(mutant, runDefective(mutant, plan, { maxViolations: 1 }))) continue;
    if (!isBrief && runWith(plan, {}).verdict !== 'pass') {
      baselineFailures.push(seed);
      continue;
    }
    return { seeds: seed - from + 1, baselineFailures };
  }
  return { seeds: undefined, baselineFailures };
}

/** The plan in which a mutant runs for a seed. */
export function mutantPlan({ options, workload, script = [] }: Mutant, seed: number): Plan {
  const plan = defaultPlan(seed, { ...WORLD, ...options }, workload);
  return { ...plan, decisions: sorted([...plan.decisions, ...script]) };
}

/** Runs a plan with the defect built in. */
export function runDefective(mutant: Mutant, plan: Plan, setup: Partial<Setup>): Result {
  const { build = UNCHANGED, patches = [], violates } = mutant;
  const checkers = workloadOf(plan).checkers.map((make) => () => reportingOnly(violates, make()));
  const undo = patches.map((exchange) => exchange());
  try {
    return runWith(plan, { checkers, ...setup, build });
  } finally {
    for (const restore of undo.reverse()) restore();
  }
}

function isCaught({ violates, unsettles }: Mutant, { violations }: Result): boolean {
  return violations.some(
    ({ invariant, checker }) =>
      invariant === violates && (unsettles === undefined || checker === `liveness: ${unsettles}`),
  );
}

function runWith(plan: Plan, setup: Partial<Setup>): Result {
  return run(plan, { ...workloadOf(plan), maxEvents: MAX_EVENTS, ...setup });
}

/** A defect often violates several invariants, and the first would end the run and hide the rest. */
function reportingOnly(invariant: Invariant, checker: Checker): Checker {
  const observe = checker.observe.bind(checker);
  checker.observe = (seen, world) => {
    const finding = observe(seen, world);
    return finding?.invariant === invariant ? finding : undefined;
  };
  return checker;
}
