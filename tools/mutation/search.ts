// Finds out which mutants a seed catches. Most runs pass, so mutants are enabled together, and split
// up only after a failure. A mutant counts as caught only if it fails a run on its own.

import type { Outcome, Runner } from './trial.ts';

/** A seed's run without mutants. */
export interface Baseline extends Outcome {
  readonly seed: number;
}

/** For each caught mutant, the seed and the reason for its failure. */
export type Catches = Map<number, { readonly seed: number; readonly failure: string }>;

/** A run that is this much longer than its baseline counts as endless. */
const MAX_GROWTH = 4;
/** Leaves a short run the events to reach its liveness deadline. */
const SPARE_EVENTS = 50_000;
/** A group is split much sooner, or each of its parts would wait for that deadline. */
const MAX_GROUP_GROWTH = 2;

/** Adds to `catches`, which other searches may do at the same time. */
export async function search(
  runner: Runner,
  baseline: Baseline,
  candidates: readonly number[],
  catches: Catches,
): Promise<void> {
  const { seed, events } = baseline;
  const groups = [candidates.filter((site) => baseline.reached.has(site))];
  // Every group that is added is smaller than the one that was taken.
  for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
    const mutants = group.filter((site) => !catches.has(site));
    if (mutants.length === 0) continue;
    const isAlone = mutants.length === 1;
    const maxEvents = isAlone ? MAX_GROWTH * events + SPARE_EVENTS : MAX_GROUP_GROWTH * events;
    const { failure, reached } = await runner.run({ seed, mutants, maxEvents });
    const fired = mutants.filter((site) => reached.has(site));
    // Others ended the run before these, or steered it away from them.
    const hidden = mutants.filter((site) => !reached.has(site));
    if (failure === undefined) {
      // None fires if the baseline reached them only to fill a cache that outlives its run.
      if (fired.length > 0) groups.push(hidden);
    } else if (fired.length === 0) {
      throw new Error(`seed ${seed} fails before it reaches a mutant: ${failure}`);
    } else if (isAlone) {
      catches.set(mutants[0]!, { seed, failure });
    } else {
      const half = Math.min(Math.ceil(fired.length / 2), mutants.length - 1);
      groups.push([...fired.slice(half), ...hidden], fired.slice(0, half));
    }
  }
}
