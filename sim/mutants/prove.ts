// Looks for a seeded defect: seed after seed, until a checker tells of it. A seed counts only when
// the sound build passes it, so a checker that cries wolf proves nothing.
// Invariant: a proof is a function of the defect and the first seed.

import type { Result } from '../check/verdict.ts';
import type { Plan } from '../plan/plan.ts';
import { defaultPlan, workloadOf } from '../registry.ts';
import { run, type Setup } from '../run.ts';
import { WORLD } from './all.ts';
import type { Damage, Mutant } from './mutant.ts';

export interface Proof {
  /** Seeds it took, the last one included; undefined: it survived. */
  readonly seeds: number | undefined;
  /** Who told of it first, and everybody who did. */
  readonly first: string | undefined;
  readonly catchers: readonly string[];
  /** Seeds that the sound build fails: none of them proves anything. */
  readonly unsound: readonly number[];
}

/** A run that goes on and on is none. */
const MAX_EVENTS = 1_000_000;

/** How thorough a proof is. */
export interface Effort {
  /** Ends a run at the first violation: quicker, but nobody else is heard. */
  readonly isBrief: boolean;
}

/** Tries seeds from `from` on, at most `most`. A brief proof leaves out the sound build. */
export function prove(
  mutant: Mutant,
  from: number,
  most: number,
  { isBrief }: Effort = { isBrief: false },
): Proof {
  const unsound: number[] = [];
  for (let seed = from; seed < from + most; seed++) {
    const plan = worldOf(mutant, seed);
    const catchers = catchersOf(runDefective(mutant, plan, isBrief ? { maxViolations: 1 } : {}));
    if (catchers.length === 0) continue;
    if (!isBrief && runSound(mutant, plan).verdict !== 'pass') {
      unsound.push(seed);
      continue;
    }
    return { seeds: seed - from + 1, first: catchers[0], catchers, unsound };
  }
  return { seeds: undefined, first: undefined, catchers: [], unsound };
}

/** The world of a seed in which a defect is looked for. */
export function worldOf({ options, workload }: Mutant, seed: number): Plan {
  return defaultPlan(seed, { ...WORLD, ...options }, workload);
}

function runSound({ basis }: Mutant, plan: Plan): Result {
  return runWith(plan, basis === undefined ? {} : { build: basis });
}

/** Carries a plan out with the defect built in. */
export function runDefective(mutant: Mutant, plan: Plan, cast: Partial<Setup>): Result {
  const { basis, patches = [] } = mutant;
  const build: Damage = (plain) => mutant.build(basis?.(plain) ?? plain);
  const undo = patches.map((exchange) => exchange());
  try {
    return runWith(plan, { ...cast, build });
  } finally {
    for (const restore of undo.reverse()) restore();
  }
}

function runWith(plan: Plan, cast: Partial<Setup>): Result {
  return run(plan, { ...workloadOf(plan), maxEvents: MAX_EVENTS, ...cast });
}

/** A defect may also bring the core to refuse to go on. */
function catchersOf({ violations, failure }: Result): readonly string[] {
  const names = violations.map(({ checker }) => checker);
  return [...new Set(failure === undefined ? names : [...names, 'assertion'])];
}
