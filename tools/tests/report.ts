// What the test runner prints: a mark for each file, the output of files that fail, and a summary.
// One broken merge fails dozens of tests, so the smallest counterexample replaces their output.
// Invariant: the summary counts every failure, and names every reason why tests did not run.

import { quote, shellWord, truncateList, wrap } from '../../io/printable.ts';
import { commandRow, countText, LABEL_WIDTH, row, TEXT_WIDTH } from '../../sim/report/layout.ts';
import { atExit } from '../rig/scope.ts';
import { type Counts, conclude } from '../rig/verdict.ts';
import type { FileResult } from './batch.ts';
import {
  type Counterexample,
  counterexampleLines,
  counterexamplesIn,
  smallest,
  withoutCounterexamples,
} from './counterexample.ts';
import type { Options } from './options.ts';

const LAW = /\nlaw: (.*)\n/g;
const SKIP = /^skipped: (.*)\nreason: (.*)/gm;
const MARKS_PER_LINE = 70;
/** A screen of 24 lines, less the marks, the totals and the prompt. */
const FAILURE_LINES = 18;
const MAX_FILES_NAMED = 2;

export class Report {
  readonly results: FileResult[] = [];
  readonly #options: Options;
  readonly #startMs = performance.now();
  /** Whether a file's output is printed as soon as it fails. */
  readonly #showsEveryFailure: boolean;
  /** Also runs if a signal ends the process. */
  readonly #flushFailures = atExit(() => this.#printFailures());
  #marksInLine = 0;

  constructor(options: Options) {
    this.#options = options;
    this.#showsEveryFailure = options.isVerbose || options.selection === 'all';
  }

  add(result: FileResult): void {
    if (this.#options.isVerbose || (result.failed > 0 && this.#showsEveryFailure)) {
      this.#endLine();
      printOutput(result);
    } else {
      process.stdout.write(result.failed > 0 ? 'F' : '.');
      this.#marksInLine++;
    }
    this.results.push(result);
    if (this.#marksInLine === MARKS_PER_LINE) this.#endLine();
  }

  /** Prints the summary and sets the exit code. */
  summarize(): void {
    const { files, leftOut, seed, selection, listsLaws, isVerbose, only } = this.#options;
    this.#endLine();
    const counts = totalOf(this.results);
    if (listsLaws && !isVerbose && counts.failed === 0) byFile(this.results).forEach(printOutput);
    printList('Skipped:', describeSkips(this.results));
    this.#flushFailures();
    if (only !== undefined && counts.passed + counts.failed === 0) {
      console.log(`\nNo test ran with the name ${quote(only)}`);
    }
    if (selection === 'quick' && leftOut.length > 0 && counts.failed === 0) {
      console.log(`\nSlow test files, which only npm run test:all runs: ${leftOut.length}`);
    }
    const secs = ((performance.now() - this.#startMs) / 1000).toFixed(1);
    console.log(`\nfiles: ${files.length}, seed: ${seed}, time: ${secs} s`);
    conclude(counts);
  }

  #printFailures(): void {
    this.#endLine();
    const failed = byFile(this.results.filter((result) => result.failed > 0));
    const found = smallest(failed.flatMap(counterexamplesIn));
    if (found === undefined || this.#showsEveryFailure) {
      if (!this.#showsEveryFailure) failed.forEach(printOutput);
      const commands = failed.map(({ file }) => replayCommand(file, this.#options).join(' '));
      printList('Failed; to run again:', [...new Set(commands)]);
    }
    if (found === undefined) return;
    const footer = [...repeatLines(found, this.#options), ...otherFailureLines(found, failed)];
    const lines = counterexampleLines(found, FAILURE_LINES - footer.length);
    console.log(['', ...lines, ...footer].join('\n'));
  }

  #endLine(): void {
    if (this.#marksInLine > 0) console.log(` ${this.results.length}/${this.#options.files.length}`);
    this.#marksInLine = 0;
  }
}

function printOutput(result: FileResult): void {
  process.stdout.write(withoutCounterexamples(result.output).replace(LAW, ''));
  for (const [, law] of result.output.matchAll(LAW)) console.log(law);
  for (const found of counterexamplesIn(result))
    console.log(`${counterexampleLines(found).join('\n')}\n`);
}

/** The seed decides both the failing case and how it shrinks. */
function repeatLines({ file, test }: Counterexample, options: Options): readonly string[] {
  const command = commandRow('Repeat', [...replayCommand(file, options), '\\']);
  const only = wrap(`--only=${shellWord(test)}`, TEXT_WIDTH);
  return [...command, ...only.map((line) => ' '.repeat(LABEL_WIDTH) + line)];
}

function otherFailureLines(
  shown: Counterexample,
  failed: readonly FileResult[],
): readonly string[] {
  const others = failed.filter((result) => result.file !== shown.file || result.failed > 1);
  if (others.length === 0) return [];
  const files = truncateList(others, MAX_FILES_NAMED, ({ file }) => file).join(', ');
  const count = countText(totalOf(failed).failed - 1, 'other failure');
  return row('Also', `${count} in ${files}; --verbose shows all`);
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

function replayCommand(file: string, { selection, seed, runs }: Options): readonly string[] {
  const command = selection === 'quick' ? 'npm test' : `npm run test:${selection}`;
  return [
    `${command} --`,
    file,
    `--seed ${seed}`,
    ...(runs === undefined ? [] : [`--runs ${runs}`]),
  ];
}

function totalOf(results: readonly FileResult[]): Counts {
  const sum = (name: 'passed' | 'failed' | 'skipped') =>
    results.reduce((n, result) => n + result[name], 0);
  return { passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped') };
}

function byFile(results: readonly FileResult[]): readonly FileResult[] {
  return results.toSorted((a, b) => (a.file < b.file ? -1 : 1));
}

function printList(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log(`\n${title}\n${lines.map((line) => `  ${line}`).join('\n')}`);
}
