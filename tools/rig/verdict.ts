// How a test program ends: one line with the counts, and an exit code that follows from them.
// Invariant: zero passes is also a failure, so a program that ran nothing cannot succeed.

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** How many of the failures were only a timeout or a retried request. */
  readonly transient?: number;
}

/** A timeout or a retried request, which a busy machine can cause. Never lost or wrong data. */
export class TransientError extends Error {}

/** CI runs a failed stage once more if it printed this line. */
const ONLY_TRANSIENT = 'every failure was a timeout or a retried request';

/** Prints `N passed, N failed, N skipped` as the last line and sets the exit code. */
export function conclude({ passed, failed, skipped, transient = 0 }: Counts): void {
  if (failed > 0 && transient === failed) process.stdout.write(`${ONLY_TRANSIENT}\n`);
  process.stdout.write(`${passed} passed, ${failed} failed, ${skipped} skipped\n`);
  process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
}
