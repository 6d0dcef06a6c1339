// The run-time switches of the mutants. The instrumented core calls these functions, each with the
// number of its site.

import { switchedComparisons } from '../comparisons.ts';

export const MAX_SITES = 65_536;
/** A mutant that fires this often within one event has made a loop endless. */
const MAX_HITS_PER_EVENT = 1_000_000;

const reached = new Uint8Array(MAX_SITES);
const enabled = new Uint8Array(MAX_SITES);
let hits = 0;

/** Enables only these mutants, and forgets which sites were reached. */
export function enable(sites: readonly number[]): void {
  reached.fill(0);
  enabled.fill(0);
  for (const site of sites) enabled[site] = 1;
  hits = 0;
}

export function reachedSites(): Set<number> {
  return new Set([...reached.keys()].filter((site) => reached[site] === 1));
}

export function nextEvent(): void {
  hits = 0;
}

export function isOn(site: number): boolean {
  reached[site] = 1;
  if (enabled[site] === 0) return false;
  if (++hits > MAX_HITS_PER_EVENT) throw new Error('endless loop');
  return true;
}

export const { isBelow, isAbove } = switchedComparisons(isOn);
