// How the drill fails: with a rule that was broken, at once or for longer than nodes need to agree.
// Invariant: a rule has no serial numbers or paths, so that shrinking can recognize the same failure.

import { holdsWithin } from '../rig/until.ts';
import { TransientError } from '../rig/verdict.ts';

/** Nodes agree within seconds. The rest is for a busy machine. */
const PATIENCE_MS = 45_000;
const POLL_MS = 500;

export class Violation extends Error {}

export function expect(holds: boolean, rule: string, evidence = ''): asserts holds {
  if (!holds) throw new Violation(`expected that ${rule}\n${evidence}`);
}

/** Repeats a check until it passes, or rejects with its last error. A timeout replaces no other. */
export async function eventually(check: () => Promise<unknown>): Promise<void> {
  let lastError: unknown;
  const passes = async (): Promise<boolean> => {
    try {
      await check();
      return true;
    } catch (error) {
      if (lastError === undefined || !(error instanceof TransientError)) lastError = error;
      return false;
    }
  };
  if (!(await holdsWithin(PATIENCE_MS, passes, POLL_MS))) throw lastError;
}
