// The results of a hunt so far: runs by outcome, failures grouped by cause, and the probes reached.

import type { Verdict } from '../check/verdict.ts';
import type { Feedback } from './chooser.ts';

export interface SeedFailure {
  /** Failures with the same cause share one scenario. */
  readonly cause: string;
  readonly code: number;
  /** False if there is no violation to shrink, as when the simulator itself crashed. */
  readonly canShrink: boolean;
}

export interface Trial extends Feedback {
  readonly seed: number;
  /** A capped run hit the event limit without a violation. Its final checks did not run. */
  readonly outcome: Verdict | 'capped' | 'nondeterministic' | 'simulator error';
  readonly failure?: SeedFailure;
}

/** The number of seeds in a group, and the first few of them. */
export interface Seeds {
  count: number;
  readonly first: number[];
}

export interface ProbeHits {
  readonly name: string;
  readonly runs: number;
  /** The shortest run that reached the probe. */
  readonly seed: number;
  readonly events: number;
}

const MAX_LISTED_SEEDS = 30;

export class Tally {
  readonly outcomes: Map<Trial['outcome'], Seeds> = new Map();
  /** By cause, in order of discovery. */
  readonly failures: Map<string, Seeds> = new Map();
  runs = 0;
  failed = 0;
  /** The exit code of the first failure, or 0. */
  code = 0;
  readonly #probes = new Map<string, ProbeHits>();

  /** Returns true if the trial is the first to fail with its cause. */
  add({ seed, outcome, failure, probes, events }: Trial): boolean {
    this.runs++;
    addSeed(this.outcomes, outcome, seed);
    for (const name of probes) {
      const before = this.#probes.get(name);
      const shortest = before !== undefined && before.events <= events ? before : { seed, events };
      this.#probes.set(name, { ...shortest, name, runs: (before?.runs ?? 0) + 1 });
    }
    if (failure === undefined) return false;
    this.failed++;
    this.code ||= failure.code;
    return addSeed(this.failures, failure.cause, seed) === 1;
  }

  /** The probes that were reached, rarest first. */
  reached(): readonly ProbeHits[] {
    return [...this.#probes.values()].sort((a, b) => a.runs - b.runs || (a.name < b.name ? -1 : 1));
  }

  neverReached(known: readonly string[]): readonly string[] {
    return known.filter((name) => !this.#probes.has(name)).sort();
  }
}

function addSeed<K>(groups: Map<K, Seeds>, key: K, seed: number): number {
  const seeds = groups.get(key) ?? { count: 0, first: [] };
  groups.set(key, seeds);
  if (seeds.first.length < MAX_LISTED_SEEDS) seeds.first.push(seed);
  return ++seeds.count;
}
