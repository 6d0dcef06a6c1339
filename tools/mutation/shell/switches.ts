// The run-time switches of the shell's mutants. They are files in the instrumented copy, so that
// they also work in the threads and processes that a test starts, whatever their environment.

import { switchedComparisons } from '../comparisons.ts';

// These stay the real functions, and the file stays open, if a test replaces them or changes user.
const { openSync, readFileSync, writeSync } = process.getBuiltinModule('node:fs');

const copy = new URL('../../../', import.meta.url);
const enabled = new Set<number>(JSON.parse(readFileSync(new URL('enabled.json', copy), 'utf8')));
const reachedFile = openSync(new URL('reached.txt', copy), 'a');
const reached = new Set<number>();

export function isOn(site: number): boolean {
  if (!reached.has(site)) {
    reached.add(site);
    writeSync(reachedFile, `${site}\n`);
  }
  return enabled.has(site);
}

export const { isBelow, isAbove } = switchedComparisons(isOn);
