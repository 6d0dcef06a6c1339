// Skips tests that need something this machine lacks. The test runner collects the printed lines
// for its summary, and CI runs every such test on a machine that lacks nothing.

import type { Test } from 'uvu';

export function skip<Context>(tests: Test<Context>, what: string, reason: string): void {
  console.log(`skipped: ${what}\nreason: ${reason}`);
  tests.skip(what);
}

/** Given a reason, the result skips the tests and the `before` hooks that are defined with it. */
export function skipIf<Context>(tests: Test<Context>, reason: string | undefined): Test<Context> {
  if (reason === undefined) return tests;
  const before = Object.assign(() => {}, tests.before);
  return Object.assign((name: string) => skip(tests, name, reason), tests, { before });
}
