// `npm run test:changed -- BASE`: runs the slow tests and the stages of CI's full tier that the
// changes since a commit touch. The main tier runs neither.

import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { wrap } from '../../io/printable.ts';
import { readCommandLine } from '../rig/command-line.ts';
import { changedSince, readSources } from './checkout.ts';
import { touchedSlowTests } from './slow-tests.ts';
import { touchedStages } from './stages.ts';

const USAGE = `Usage: npm run test:changed -- BASE [--list]

Runs the slow tests and CI stages that your changes touch, through .ci/run.

  BASE    the commit or branch that you started from, such as origin/main
  --list  only list them, counting uncommitted changes too`;

const { changed, isListing } = readCommandLine(USAGE, parseOptions);
const tests = touchedSlowTests(changed, readSources());
const stages = touchedStages(changed);

console.log(`Changed files: ${changed.length}\nSlow test files: ${tests.length}`);
if (isListing) for (const test of tests) console.log(`  ${test}`);
console.log(`Stages: ${stages.length}`);
if (stages.length > 0) for (const line of wrap(stages.join(' '), 78)) console.log(`  ${line}`);

if (!isListing && tests.length + stages.length > 0) {
  const { status, error } = spawnSync('bash', ['.ci/run', ...stages, ...tests], {
    stdio: 'inherit',
  });
  if (error !== undefined) console.error(`cannot run .ci/run: ${error.message}`);
  process.exitCode = status ?? 1;
}

function parseOptions(args: readonly string[]): { changed: readonly string[]; isListing: boolean } {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { list: { type: 'boolean', default: false } },
  });
  const [base, ...others] = positionals;
  if (base === undefined || others.length > 0) throw new Error('name one base commit');
  const changed = changedSince(base);
  const [uncommitted] = changedSince('HEAD');
  if (!values.list && uncommitted !== undefined) {
    throw new Error(
      `CI tests only what is committed. Commit this file, or run git stash -u:\n  ${uncommitted}`,
    );
  }
  return { changed, isListing: values.list };
}
