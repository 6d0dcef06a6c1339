// The kinds of task that the simulator can run in parallel. Tasks and results are plain data, and a
// result does not depend on the thread that computes it.

import type { Explored } from '../../exhaustive/breadth-first.ts';
import { ALL_MODELS } from '../../exhaustive-models.ts';
import { MUTANTS } from '../../mutants/all.ts';
import { type Proof, prove } from '../../mutants/prove.ts';
import { type ShrunkDefect, shrinkDefect } from '../../mutants/shrink.ts';
import { type SeedOutcome, type SeedTask, trySeed } from '../swarm/seed.ts';

/** Tests the named mutant on up to `maxSeeds` seeds from each start in `ranges`. */
interface DefectTask {
  readonly name: string;
  readonly ranges: readonly number[];
  readonly maxSeeds: number;
}

interface SmallWorldTask {
  readonly name: string;
  readonly maxStates: number;
}

export interface Work {
  readonly seed: (task: SeedTask) => SeedOutcome;
  readonly defect: (task: DefectTask) => readonly Proof[];
  readonly smallestRun: (task: { readonly name: string }) => ShrunkDefect | undefined;
  readonly smallWorld: (task: SmallWorldTask) => Explored;
}

const WORK: Work = {
  seed: trySeed,
  defect: ({ name, ranges, maxSeeds }) => {
    return ranges.map((from) => prove(named(MUTANTS, name), from, maxSeeds));
  },
  smallestRun: ({ name }) => shrinkDefect(named(MUTANTS, name)),
  smallWorld: ({ name, maxStates }) => named(ALL_MODELS, name).explore(maxStates),
};

export function perform<K extends keyof Work>(kind: K, task: Task<K>): WorkResult<K> {
  return (WORK[kind] as (task: Task<K>) => WorkResult<K>)(task);
}

export type Task<K extends keyof Work> = Parameters<Work[K]>[0];
export type WorkResult<K extends keyof Work> = ReturnType<Work[K]>;

function named<T extends { readonly name: string }>(all: readonly T[], name: string): T {
  return all.find((one) => one.name === name)!;
}
