// Runs a batch of test files with uvu, one after another: `worker.ts OPTIONS_JSON FILE...`.
// Invariant: uvu's totals end the output of each file; batch.ts splits the output there.

import { registerHooks } from 'node:module';
import { resolve } from 'node:path';
import { beforeEach, configureGlobal, installGlobalPlugin } from 'fast-check';
import { run } from 'uvu/run';
import { reportWarning, watchFile } from '../../io/testing/warnings.ts';
import type { WorkerOptions } from './options.ts';
import { reportProperty } from './property-reporter.ts';
import { reportToleratedFailures } from './tolerated.ts';

/** uvu's list of loaded files. It runs all of them each time, so it is emptied after each. */
declare const UVU_QUEUE: unknown[];

const [options = '', ...files] = process.argv.slice(2);
const { seed, runs, listsLaws, only }: WorkerOptions = JSON.parse(options);
configureGlobal({ seed, ...(runs !== undefined && { numRuns: runs }) });
installGlobalPlugin(() => ({ onAllRunsComplete: reportProperty }));
wrapUvu();
reportToleratedFailures();
process.on('warning', (warning) => reportWarning(String(warning)));

let hasFailed = false;
for (const file of files) {
  if (listsLaws) await countCases();
  await watchFile(() => run([{ name: file, file: resolve(file) }]));
  UVU_QUEUE.length = 0;
  hasFailed ||= Boolean(process.exitCode);
}
// The totals say whether tests failed. Any other exit code means that this process crashed.
process.exitCode = 0;
// A failed test may have left a connection or a thread open, which would keep this process alive.
if (hasFailed) process.stdout.write('', () => process.exit());

/** uvu has no hooks for all files, and cannot select a test by name. */
function wrapUvu(): void {
  const url = import.meta.resolve(`./uvu.ts?${new URLSearchParams(only ? { only } : {})}`);
  registerHooks({
    resolve: (specifier, context, next) =>
      next(specifier === 'uvu' && context.parentURL !== url ? url : specifier, context),
  });
}

/** Makes each property test of the next file print a `law:` line, which main.ts collects. */
async function countCases(): Promise<void> {
  // Without this, uvu would start the tests by itself.
  Object.assign(globalThis, { UVU_DEFER: 1 });
  const { test } = await import('uvu');
  let cases = 0;
  installGlobalPlugin(beforeEach(() => void cases++));
  test.after.each(({ __test__: name }) => {
    if (cases > 0) console.log(`\nlaw: ${String(cases).padStart(7)} cases  ${name}`);
    cases = 0;
  });
}
