// Chooses the seeds of a hunt. It never changes a seed's options, so `--seed N` replays any run.
// Instead it looks at the next few seeds and picks the one that promises the most rare probes per
// event, judging by earlier runs with the same option values. Some picks ignore the probes, so that
// options that look useless so far are still tried.
// Invariant: picks depend only on the first seed and the recorded runs, and no seed is picked twice.

import type { Plan } from '../plan/plan.ts';
import { fit, type Model } from './model.ts';

export interface Candidate {
  readonly seed: number;
  readonly features: readonly string[];
}

/** What the chooser learns from a run. */
export interface Feedback {
  readonly events: number;
  readonly probes: readonly string[];
}

/** How many seeds compete for a pick. */
const CANDIDATES = 6;
/** Seeds are taken in order until this many runs have been recorded. */
const WARMUP_RUNS = 16;
/** One pick in this many explores. */
const EXPLORE_EVERY = 4;
/** The models are fitted to this many recent runs. */
const WINDOW = 1000;
/** The true cost of a capped run is unknown. It is assumed to be this many times the cap. */
const CAPPED_COST = 3;
/** Even exploration skips a seed that is predicted to need this many times the cap. */
const HOPELESS_COST = 2;

export class Chooser {
  readonly #featuresOf: (seed: number) => readonly string[];
  readonly #maxEvents: number;
  readonly #recent: (Candidate & Feedback)[] = [];
  /** How many runs reached each probe. */
  readonly #hits = new Map<string, number>();
  #nextSeed: number;
  #picks = 0;
  #runs = 0;
  #nextFit = WARMUP_RUNS;
  #models: { readonly cost: Model; readonly reward: Model; readonly overhead: number } | undefined;

  constructor(from: number, maxEvents: number, featuresOf: (seed: number) => readonly string[]) {
    this.#nextSeed = from;
    this.#maxEvents = maxEvents;
    this.#featuresOf = featuresOf;
  }

  pick(): Candidate {
    if (this.#models === undefined) return this.#draw();
    const { cost, reward, overhead } = this.#models;
    const explores = ++this.#picks % EXPLORE_EVERY === 0;
    let best: { readonly candidate: Candidate; readonly score: number } | undefined;
    for (let count = 0; count < CANDIDATES; count++) {
      const candidate = this.#draw();
      const events = cost(candidate.features);
      // A seed without features could not be planned. Running it reports the error.
      if (candidate.features.length === 0) return candidate;
      if (explores && events < HOPELESS_COST * this.#maxEvents) return candidate;
      const fits = events < this.#maxEvents;
      const score = fits ? reward(candidate.features) / (events + overhead) : -events;
      if (best === undefined || score > best.score) best = { candidate, score };
    }
    return best!.candidate;
  }

  record(candidate: Candidate, { events, probes }: Feedback): void {
    for (const probe of probes) this.#hits.set(probe, (this.#hits.get(probe) ?? 0) + 1);
    const cost = events >= this.#maxEvents ? CAPPED_COST * events : Math.max(1, events);
    this.#recent.push({ ...candidate, events: cost, probes });
    if (this.#recent.length > WINDOW) this.#recent.shift();
    if (++this.#runs >= this.#nextFit) this.#refit();
  }

  #draw(): Candidate {
    const seed = this.#nextSeed++;
    return { seed, features: this.#featuresOf(seed) };
  }

  #refit(): void {
    const runs = this.#recent;
    this.#nextFit = this.#runs + Math.ceil(runs.length / 16);
    const costs = runs.map(({ events }) => events).sort((a, b) => a - b);
    this.#models = {
      cost: fit(runs.map(({ features, events }) => ({ features, value: events }))),
      reward: fit(runs.map(({ features, probes }) => ({ features, value: this.#rarity(probes) }))),
      // Charging each run the median cost keeps trivial runs from winning on price alone.
      overhead: costs[costs.length >> 1]!,
    };
  }

  /** A probe is worth less with every run that reaches it, so the hunt moves on to others. */
  #rarity(probes: readonly string[]): number {
    return probes.reduce((sum, probe) => sum + 1 / this.#hits.get(probe)!, 1 / this.#runs);
  }
}

/** The workload, the number of decisions and every option. Similar values share a feature. */
export function featuresOf({ workload, options, decisions }: Plan): readonly string[] {
  const numbers = Object.entries({ decisions: decisions.length, ...options });
  return [
    `workload=${workload ?? 'acme'}`,
    ...numbers.map(([name, value]) => `${name}=${bucketOf(value)}`),
  ];
}

/** Small values are exact. Others are rounded down to a power of two. */
function bucketOf(value: number): number {
  return value < 8 ? value : 2 ** (Math.floor(value).toString(2).length - 1);
}
