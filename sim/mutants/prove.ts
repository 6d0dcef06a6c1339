// Runs a mutant seed after seed until a checker catches it. A seed counts only if the
// unmutated build passes it with all checkers, so a false positive proves nothing.
// Invariant: a proof is a function of the mutant and the first seed.

import type { Mutant, Mutation } from '../check/mutant.ts';
import type { Result } from '../check/verdict.ts';
import { type Plan, sorted } from '../plan/plan.ts';
import { run, type Setup } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import { WORLD } from './all.ts';

export interface Proof {
  /** How many seeds it took, including the last; undefined if the mutant survived. */
  readonly seeds: number | undefined;
  /** The first checker that caught it. */
  readonly first: string | undefined;
  readonly catchers: readonly string[];
  /** Seeds that the unmutated build fails, which therefore prove nothing. */
  readonly baselineFailures: readonly number[];
}

/** Bounds a run that never ends. */
const MAX_EVENTS = 1_000_000;
/** A thorough proof continues after the first violation, to list the other catchers. */
const MAX_VIOLATIONS = 10;

/** How thorough a proof is. */
export interface Effort {
  /** Stops at the first violation, and skips the unmutated build. That is faster. */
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
    const setup = { maxViolations: isBrief ? 1 : MAX_VIOLATIONS };
    const catchers = catchersOf(runDefective(mutant, plan, setup));
    if (catchers.length === 0) continue;
    if (!isBrief && runCorrect(mutant, plan).verdict !== 'pass') {
      baselineFailures.push(seed);
      continue;
    }
    return { seeds: seed - from + 1, first: catchers[0], catchers, baselineFailures };
  }
  return { seeds: undefined, first: undefined, catchers: [], baselineFailures };
}

/** The plan in which a mutant runs for a seed. */
export function mutantPlan({ options, workload, script = [] }: Mutant, seed: number): Plan {
  const plan = defaultPlan(seed, { ...WORLD, ...options }, workload);
  return { ...plan, decisions: sorted([...plan.decisions, ...script]) };
}

/**
 * The catchers, and the checkers that decide when a run has settled. Most mutants edit a node's inputs
 * or effects, which other checkers would notice at once. That would hide whether the catchers work.
 */
function ownCheckers({ catchers }: Mutant, plan: Plan): Setup['checkers'] {
  return workloadOf(plan).checkers.filter((make) => {
    const { name, unsettled } = make();
    return catchers.includes(name) || unsettled !== undefined;
  });
}

function runCorrect({ basis }: Mutant, plan: Plan): Result {
  return runWith(plan, basis === undefined ? {} : { build: basis });
}

/** Runs a plan with the defect built in, by default with the mutant's own checkers. */
export function runDefective(mutant: Mutant, plan: Plan, setup: Partial<Setup>): Result {
  const { basis, patches = [] } = mutant;
  const build: Mutation = (plain) => mutant.build(basis?.(plain) ?? plain);
  const undo = patches.map((exchange) => exchange());
  try {
    return runWith(plan, { checkers: ownCheckers(mutant, plan), ...setup, build });
  } finally {
    for (const restore of undo.reverse()) restore();
  }
}

function runWith(plan: Plan, setup: Partial<Setup>): Result {
  return run(plan, { ...workloadOf(plan), maxEvents: MAX_EVENTS, ...setup });
}

/** A defect may also be caught by an assertion in the core. */
function catchersOf({ violations, failure }: Result): readonly string[] {
  const names = violations.map(({ checker }) => checker);
  return [...new Set(failure === undefined ? names : [...names, 'assertion'])];
}
