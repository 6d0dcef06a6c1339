// Skips tests that need something this machine lacks. The test runner repeats the printed line in
// its summary, and CI fails on any skipped test.

import type { Test } from 'uvu';

export function skip(tests: Test, what: string, reason: string): void {
  console.log(`skipped: ${what} (${reason})`);
  tests.skip(what);
}
