// Scores the shell's quick tests. Each test file first runs without mutants, to learn what it
// reaches, and then with those mutants of the sample that it reaches and that are still alive.

import type { Output } from '../../../sim/cli/command/terminal.ts';
import { countText, row } from '../../../sim/report/layout.ts';
import { readTimes } from '../../tests/schedule.ts';
import type { Site } from '../instrument.ts';
import type { Options } from '../options.ts';
import { reachLines, sampleLines, scoreLines } from '../report.ts';
import { isWithin, sample } from '../sample.ts';
import { type Catches, type Check, search } from '../search.ts';
import { share } from '../share.ts';
import type { Copy } from './copy.ts';
import type { TestRun, TestRunner } from './runner.ts';

const BASELINE_TIMEOUT_MS = 600_000;
/** A run that is this much longer than the one without mutants counts as endless. */
const MAX_GROWTH = 3;
const SPARE_MS = 15_000;

export async function scoreTests(
  { sites, testFiles }: Pick<Copy, 'sites' | 'testFiles'>,
  runners: readonly TestRunner[],
  options: Options,
  output: Output,
): Promise<void> {
  const eligible = [...sites.keys()].filter((site) => isWithin(sites[site]!, options.paths));
  const chosen = sample(sites, eligible, options.seed, options.mutants);
  sampleLines(chosen, options).forEach(output.print);
  const files = nearestFirst(
    testFiles,
    chosen.map((site) => sites[site]!),
  );
  const catches: Catches = new Map();
  const reached = new Set<number>();
  let filesDone = 0;
  await share(runners, files, async (run, file) => {
    if (catches.size === chosen.length && !options.listsUnreached) return;
    output.progress(`${filesDone}/${files.length} test files done, ${catches.size} caught`);
    const baseline = await run(file, [], BASELINE_TIMEOUT_MS);
    if (baseline.failure === undefined) {
      const untried = chosen.filter((site) => baseline.reached.has(site) && !reached.has(site));
      const others = chosen.filter((site) => !untried.includes(site));
      for (const site of baseline.reached) reached.add(site);
      const check = testCheck(run, file, baseline);
      // A mutant's first run fails so often that it would save nothing to share it.
      for (const site of untried) await search(check, [site], catches);
      await search(check, others, catches);
    } else {
      row('Left out', `${file}, without mutants: ${baseline.failure}`).forEach(output.print);
    }
    filesDone++;
  });
  const isReached = (site: number): boolean => reached.has(site);
  if (filesDone === files.length)
    reachLines(sites, eligible, isReached, options).forEach(output.print);
  if (chosen.length === 0) return;
  row('Caught', `${catches.size} after ${countText(filesDone, 'test file')}`).forEach(output.print);
  scoreLines(sites, chosen, catches, isReached, options).forEach(output.print);
}

/** Tests use real time and real servers, so a catch must repeat, with a pass without it in between. */
function testCheck(run: TestRunner, file: string, baseline: TestRun): Check {
  const timeoutMs = MAX_GROWTH * baseline.ms + SPARE_MS;
  const fails = async (mutants: readonly number[]): Promise<boolean> =>
    (await run(file, mutants, timeoutMs)).failure !== undefined;
  return {
    name: file,
    reached: baseline.reached,
    async run(mutants) {
      const { failure, reached } = await run(file, mutants, timeoutMs);
      const isDueToMutants =
        failure !== undefined &&
        mutants.some((site) => reached.has(site)) &&
        (mutants.length > 1 || (!(await fails([])) && (await fails(mutants))));
      return { failure: isDueToMutants ? failure : undefined, reached };
    },
  };
}

/** A mutant's own test comes first, then the tests in its folder. Among equals, the fastest leads. */
function nearestFirst(files: readonly string[], mutants: readonly Site[]): string[] {
  const folderOf = (file: string): string => file.replace(/[^/]+$/, '');
  const own = new Set(mutants.map(({ file }) => file.replace(/ts$/, 'test.ts')));
  const folders = new Set(mutants.map(({ file }) => folderOf(file)));
  const distance = (file: string): number =>
    own.has(file) ? 0 : folders.has(folderOf(file)) ? 1 : 2;
  const times = readTimes();
  const secs = (file: string): number => times.get(file) ?? 0;
  return files.toSorted((a, b) => distance(a) - distance(b) || secs(a) - secs(b));
}
