// Reads the settings of `--hunt` from the command line, and fills in the defaults.

import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import type { Arguments } from '../command/arguments.ts';
import { directoryError } from './scenarios.ts';

/** The hunt ends at `minutes` or `maxRuns`, whichever comes first. One of them may be infinite. */
export interface HuntSettings {
  readonly minutes: number;
  readonly maxRuns: number;
  readonly from: number;
  readonly jobs: number;
  readonly maxEvents: number;
  readonly directory: string;
}

const DEFAULT_MINUTES = 10;
const DEFAULT_MAX_EVENTS = 300_000;
const DEFAULT_DIRECTORY = 'hunt-failures';
/** Random first seeds have ten digits, far from the seeds that tests use. */
const FRESH_SEEDS = [1_000_000_000, 9_000_000_000] as const;
/** Leaves room for the seeds that follow to be safe integers. */
const MAX_FROM = 10 ** 15;
const SUPPORTED: ReadonlySet<string> = new Set([
  ...['hunt', 'minutes', 'seeds', 'from', 'jobs', 'max-events', 'out'],
  ...['workload', 'check', 'quiet'],
]);

/** Returns the settings or an error message. */
export function huntSettings({ values, flags }: Arguments): HuntSettings | string {
  if (!flags.has('hunt')) return '--minutes works only with --hunt';
  const other = [...flags, ...Object.keys(values)].find((name) => !SUPPORTED.has(name));
  if (other === 'seed') return '--hunt chooses its own seeds; use --from to set the first one';
  if (other !== undefined) return `--${other} does not work with --hunt`;
  const { minutes, seeds } = values;
  if (minutes !== undefined && !(/^\d*\.?\d+$/.test(minutes) && Number(minutes) > 0)) {
    return `--minutes must be a number above 0, such as 30 or 0.5, not ${minutes}`;
  }
  if (Number(values['max-events']) === 0) return '--max-events must be at least 1';
  if (Number(values.from) > MAX_FROM) return `--from must be at most ${MAX_FROM}`;
  const directory = values.out ?? DEFAULT_DIRECTORY;
  const error = directoryError(directory);
  if (error !== undefined) return `cannot save scenarios: ${error}; set another --out DIR`;
  return {
    minutes: Number(minutes ?? (seeds === undefined ? DEFAULT_MINUTES : Number.POSITIVE_INFINITY)),
    maxRuns: Number(seeds ?? Number.POSITIVE_INFINITY),
    from: Number(values.from ?? randomInt(...FRESH_SEEDS)),
    jobs: Number(values.jobs ?? availableParallelism()),
    maxEvents: Number(values['max-events'] ?? DEFAULT_MAX_EVENTS),
    directory,
  };
}
