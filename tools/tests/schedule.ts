// Divides test files among processes by their measured time. Neighboring files run the same code,
// so they share a process: V8 then loads and optimizes that code once, and not in every process.
// Invariant: the result depends only on its arguments, so the same files share a process in every
// run, and a failure that needs a particular order can be reproduced.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/** Seconds by test file. */
export type Times = ReadonlyMap<string, number>;

const TIMES_FILE = 'tools/tests/times.json';
/** Files that are faster than this are not listed. */
const MIN_LISTED_SECS = 1;
const UNLISTED_SECS = 0.2;

/** At most `processes` batches of about equal time; none is empty. */
export function schedule(
  files: readonly string[],
  times: Times,
  processes: number,
): readonly (readonly string[])[] {
  const secsOf = (file: string): number => times.get(file) ?? UNLISTED_SECS;
  const shareSecs = files.reduce((sum, file) => sum + secsOf(file), 0) / processes;
  const batches = Array.from({ length: processes }, (): string[] => []);
  let startSecs = 0;
  for (const file of files.toSorted()) {
    const middleSecs = startSecs + secsOf(file) / 2;
    batches[Math.floor(middleSecs / shareSecs)]!.push(file);
    startSecs += secsOf(file);
  }
  return batches.filter((batch) => batch.length > 0);
}

export function readTimes(): Times {
  if (!existsSync(TIMES_FILE)) return new Map();
  return new Map(Object.entries(JSON.parse(readFileSync(TIMES_FILE, 'utf8'))));
}

/** Stores new measurements. Files that did not run keep their time; deleted files are dropped. */
export function recordTimes(measured: Times): void {
  const entries = [...new Map([...readTimes(), ...measured])]
    .filter(([file, secs]) => secs >= MIN_LISTED_SECS && existsSync(file))
    .map(([file, secs]) => [file, Math.round(secs)] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(TIMES_FILE, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`);
}
