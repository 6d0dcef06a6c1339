// What the test runner prints: a mark for each file, the output of files that fail, and a summary.
// Invariant: the summary names every file that failed, and every reason why tests did not run.

import { conclude } from '../rig/verdict.ts';
import type { FileResult } from './batch.ts';
import type { Options } from './options.ts';

const LAW = /\nlaw: (.*)\n/g;
const SKIP = /^skipped: (.*)\nreason: (.*)/gm;
const MARKS_PER_LINE = 70;

export class Report {
  readonly results: FileResult[] = [];
  readonly #options: Options;
  readonly #startMs = performance.now();
  #marksInLine = 0;

  constructor(options: Options) {
    this.#options = options;
  }

  add(result: FileResult): void {
    const { isVerbose, listsLaws } = this.#options;
    if (result.failed > 0 || isVerbose || listsLaws) {
      this.#endLine();
      process.stdout.write(result.output.replace(LAW, ''));
      for (const [, law] of result.output.matchAll(LAW)) console.log(law);
    } else {
      process.stdout.write('.');
      this.#marksInLine++;
    }
    this.results.push(result);
    if (this.#marksInLine === MARKS_PER_LINE) this.#endLine();
  }

  /** Prints the summary and sets the exit code. */
  summarize(): void {
    const { files, leftOut, seed, selection } = this.#options;
    this.#endLine();
    printList('Skipped:', describeSkips(this.results));
    const failed = this.results.filter(({ failed }) => failed > 0);
    const commands = new Set(failed.map(({ file }) => replayCommand(file, this.#options)));
    printList('Failed; to run again:', [...commands].sort());
    if (selection === 'quick' && leftOut.length > 0) {
      console.log(`\nSlow test files, which only npm run test:all runs: ${leftOut.length}`);
    }
    const secs = ((performance.now() - this.#startMs) / 1000).toFixed(1);
    console.log(`\nfiles: ${files.length}, seed: ${seed}, time: ${secs} s`);
    const sum = (name: 'passed' | 'failed' | 'skipped') =>
      this.results.reduce((n, result) => n + result[name], 0);
    conclude({ passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped') });
  }

  #endLine(): void {
    if (this.#marksInLine > 0) console.log(` ${this.results.length}/${this.#options.files.length}`);
    this.#marksInLine = 0;
  }
}

/** One line for each reason. */
function describeSkips(results: readonly FileResult[]): readonly string[] {
  const skips = results.flatMap(({ output }) => [...output.matchAll(SKIP)]);
  const reasons = new Set(skips.map(([, , reason]) => reason));
  return [...reasons].sort().map((reason) => {
    const matching = skips.filter(([, , each]) => each === reason);
    const [first, ...others] = matching.map(([, what]) => what).sort();
    return `${reason}: ${first}${others.length > 0 ? `, and ${others.length} more` : ''}`;
  });
}

function replayCommand(file: string, { selection, seed, runs }: Options): string {
  const command = selection === 'all' ? 'npm run test:all' : 'npm test';
  return `${command} -- ${file} --seed ${seed}${runs === undefined ? '' : ` --runs ${runs}`}`;
}

function printList(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log(`\n${title}\n${lines.map((line) => `  ${line}`).join('\n')}`);
}
