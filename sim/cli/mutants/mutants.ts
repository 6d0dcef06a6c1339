// `--mutants`: mutation testing. Runs each mutant on several seed ranges, and prints how many seeds
// it took to violate its invariant. It fails if a mutant survives or needs more seeds than it
// declares. The last line gives the catches per minute of CPU time, over all threads.

import { wrap } from '../../../io/printable.ts';
import { WIDTH } from '../../../server/cli/layout.ts';
import { type Mutant, ruleOf } from '../../check/mutant.ts';
import { EXIT_CODES, USAGE_CODE } from '../../check/verdict.ts';
import { MUTANTS } from '../../mutants/all.ts';
import type { Proof } from '../../mutants/prove.ts';
import { threadCount } from '../command/arguments.ts';
import { interruptedVerdict, signalCode } from '../command/interruption.ts';
import type { Command, Session } from '../command/session.ts';
import { inOrder } from '../jobs/jobs.ts';

/** The first seeds of disjoint ranges. */
const RANGES: readonly number[] = [1, 10_001, 20_001, 30_001, 40_001];
/** The width of the three columns of seed counts. */
const COUNTS_WIDTH = 22;

export const runMutants: Command = async (session) => {
  const { only, 'seeds-per': seedsPer } = session.arguments.values;
  const chosen = MUTANTS.filter(({ name }) => name.includes(only ?? ''));
  if (chosen.length === 0) {
    printWrapped(session, '', `no mutant has "${only}" in its name`);
    return USAGE_CODE;
  }
  session.print(`Seeds needed to catch each mutant, in ${RANGES.length} seed ranges:`);
  session.print('median  worst  limit  mutant');
  const startCpu = process.cpuUsage();
  let catches = 0;
  let failures = 0;
  const tasks = chosen.map(({ name, seeds }) => {
    return { name, ranges: RANGES, maxSeeds: Math.max(seeds, Number(seedsPer ?? 0)) };
  });
  let done = 0;
  session.progress(`0/${chosen.length} mutants`);
  for await (const [proofs, index] of inOrder(
    threadCount(session.arguments.values),
    'defect',
    tasks,
  )) {
    catches += proofs.filter(({ seeds }) => seeds !== undefined).length;
    session.progress('');
    if (!printRow(session, chosen[index]!, proofs)) failures++;
    session.progress(`${++done}/${chosen.length} mutants`);
  }
  session.progress('');
  const code = failures === 0 ? signalCode() : EXIT_CODES.safety;
  if (done < chosen.length) {
    session.print(`${done} of ${chosen.length} mutants tried; choose others with --only NAME`);
    session.print(interruptedVerdict(failures));
    return code;
  }
  const verdict = failures === 0 ? 'all caught' : `${failures} survived or took too long`;
  session.print(`${chosen.length} mutant${chosen.length === 1 ? '' : 's'}: ${verdict}`);
  const { user, system } = process.cpuUsage(startCpu);
  const cpuSecs = (user + system) / 1_000_000;
  session.print(
    `${((60 * catches) / cpuSecs).toFixed(1)} mutants caught per CPU-minute ` +
      `(${catches} catches in ${cpuSecs.toFixed(1)} s of CPU)`,
  );
  return code;
};

/** Prints a mutant's row. Returns true if every range caught it within its declared seeds. */
function printRow(session: Session, mutant: Mutant, proofs: readonly Proof[]): boolean {
  const counts = proofs.map(({ seeds }) => seeds ?? Number.POSITIVE_INFINITY);
  const sorted = [...counts].sort((a, b) => a - b);
  const median = sorted[sorted.length >> 1]!;
  const worst = sorted.at(-1)!;
  const columns = [median, worst, mutant.seeds].map((count) => {
    return (Number.isFinite(count) ? String(count) : 'never').padStart(6);
  });
  printWrapped(session, columns.join(' ').padEnd(COUNTS_WIDTH), mutant.name);
  const margin = ' '.repeat(COUNTS_WIDTH + 2);
  printWrapped(session, margin, `violates: ${ruleOf(mutant)}`);
  const baselineFailures = proofs.flatMap((proof) => proof.baselineFailures);
  if (baselineFailures.length > 0) {
    printWrapped(
      session,
      margin,
      `seeds that also fail without it: ${baselineFailures.join(', ')}`,
    );
  }
  return worst <= mutant.seeds;
}

/** Prints `text` to the right of `left`, wrapped to fit the terminal. */
function printWrapped(session: Session, left: string, text: string): void {
  for (const [index, line] of wrap(text, WIDTH - left.length).entries()) {
    session.print((index === 0 ? left : '').padEnd(left.length) + line);
  }
}
