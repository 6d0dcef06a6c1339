// Measures each parser on inputs of one and ten times the size, and sends a report to the parent
// process: `measure-parsers.ts SEED`.

import { Prng } from '../../rig/prng.ts';
import type { Parser } from './growing-inputs.ts';
import { MAX_GROWTH } from './growth.ts';
import { startMeter } from './work-meter.ts';

export interface Report {
  /** One line for each input on which work grew too fast. */
  readonly superlinear: readonly string[];
  /** The same for the parsers that are quadratic on purpose. */
  readonly planted: readonly string[];
  readonly rejectedSamples: readonly string[];
  readonly called: readonly string[];
}

const SMALL = 100;
/** Far below the square of the large size. Reading the meter is slow, and this halves the reads. */
const NEGLIGIBLE = 100_000;

const meter = await startMeter();
const { TEXT_PARSERS } = await import('./text-parsers.ts');
const { BINARY_PARSERS } = await import('./binary-parsers.ts');
const { QUADRATIC_PARSERS } = await import('./quadratic-parsers.ts');
const rejectedSamples: string[] = [];
const report: Report = {
  superlinear: await findSuperlinear([...TEXT_PARSERS, ...BINARY_PARSERS]),
  planted: await findSuperlinear(QUADRATIC_PARSERS),
  rejectedSamples,
  called: [...meter.called],
};
process.send!(report);

async function findSuperlinear(parsers: readonly Parser[]): Promise<readonly string[]> {
  const found: string[] = [];
  for (const { name, parseSample, growths } of parsers) {
    if (!(await succeeds(parseSample))) rejectedSamples.push(name);
    const runs = growths(new Prng(Number(process.argv[2]))).map(({ label, prepare }) => {
      return { label, small: prepare(SMALL), large: prepare(10 * SMALL) };
    });
    await meter.take();
    for (const { label, small, large } of runs) {
      const work = await workOf(large);
      const growth = work < NEGLIGIBLE ? 1 : work / (await workOf(small));
      if (growth > MAX_GROWTH)
        found.push(`${name}: ${Math.round(growth)} times the work for ${label}`);
    }
  }
  return found;
}

async function workOf(parse: () => unknown): Promise<number> {
  await succeeds(parse);
  return meter.take();
}

async function succeeds(parse: () => unknown): Promise<boolean> {
  try {
    const result = await parse();
    return Boolean(result) && (result as { ok?: boolean }).ok !== false;
  } catch {
    return false;
  }
}
