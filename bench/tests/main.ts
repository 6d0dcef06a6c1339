// The test runner behind `npm test`, `npm run test:all` and `npm run test:laws`. It uses more
// processes than there are cores, because many tests wait for servers.
// Invariant: the summary names every file that failed and everything that was left out.

import { availableParallelism } from 'node:os';
import { type Counts, conclude } from '../rig/verdict.ts';
import { type FileResult, runBatch } from './batch.ts';
import { findTests, isSelected } from './files.ts';
import { readOptions } from './options.ts';
import { readTimes, recordTimes, schedule } from './schedule.ts';

const options = readOptions();
const matching = findTests(options.patterns);
const files = matching.filter((file) => isSelected(options.selection, file));
if (files.length === 0) {
  const hint = matching.length > 0 ? '; npm run test:all has some that do' : '';
  console.error(`none of these test files matches ${options.patterns.join(' or ')}${hint}`);
  process.exit(2);
}

const startMs = performance.now();
const results: FileResult[] = [];
const batches = schedule(files, readTimes(), availableParallelism() + 1);
await Promise.all(batches.map((batch) => runBatch(batch, options, report)));
if (options.isRecording) recordTimes(new Map(results.map(({ file, secs }) => [file, secs])));
summarize();

function report(result: FileResult): void {
  results.push(result);
  process.stdout.write(result.output);
}

function summarize(): void {
  const skipped = results.flatMap(({ output }) => output.match(/^skipped: .*/gm) ?? []);
  const slow = options.selection === 'quick' ? matching.filter((f) => !files.includes(f)) : [];
  const failed = new Set(results.filter(({ failed }) => failed > 0).map(({ file }) => file));
  printList('Skipped:', skipped.map((line) => line.slice('skipped: '.length)).sort());
  printList('Slow tests, run by npm run test:all:', slow);
  printList('Failed:', [...failed].sort());
  const secs = ((performance.now() - startMs) / 1000).toFixed(1);
  console.log(`\n${files.length} of the test files ran in ${secs} s, with seed ${options.seed}`);
  const sum = (name: keyof Counts): number => results.reduce((n, result) => n + result[name], 0);
  conclude({ passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped') });
}

function printList(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log(`\n${title}\n${lines.map((line) => `  ${line}`).join('\n')}`);
}
