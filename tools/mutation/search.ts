// Finds out which mutants a seed or a test file catches. Most runs pass, so mutants are enabled
// together, and split up only after a failure. A mutant counts as caught only if it fails a run on its own.

export interface Result {
  /** Why the run failed, if it did. */
  readonly failure: string | undefined;
  readonly reached: ReadonlySet<number>;
}

/** A seed or a test file that passes without mutants. */
export interface Check {
  readonly name: string;
  /** The sites that it reaches without mutants. */
  readonly reached: ReadonlySet<number>;
  run(mutants: readonly number[]): Promise<Result>;
}

/** For each caught mutant, what failed and why. */
export type Catches = Map<number, string>;

/** Adds to `catches`, which other searches may do at the same time. */
export async function search(
  check: Check,
  candidates: readonly number[],
  catches: Catches,
): Promise<void> {
  const groups = [candidates.filter((site) => check.reached.has(site))];
  // Every group that is added is smaller than the one that was taken.
  for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
    const mutants = group.filter((site) => !catches.has(site));
    if (mutants.length === 0) continue;
    const { failure, reached } = await check.run(mutants);
    const fired = mutants.filter((site) => reached.has(site));
    // Others ended the run before these, or steered it away from them.
    const hidden = mutants.filter((site) => !reached.has(site));
    if (failure === undefined) {
      // None fires if the baseline reached them only to fill a cache that outlives its run.
      if (fired.length > 0) groups.push(hidden);
    } else if (fired.length === 0) {
      throw new Error(`${check.name} fails before it reaches a mutant: ${failure}`);
    } else if (mutants.length === 1) {
      catches.set(mutants[0]!, `${check.name}: ${failure}`);
    } else {
      const half = Math.min(Math.ceil(fired.length / 2), mutants.length - 1);
      groups.push([...fired.slice(half), ...hidden], fired.slice(0, half));
    }
  }
}
