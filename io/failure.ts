// How a component that works in the background says that it is broken. Health checks turn these
// into findings (server/health/failures.ts).
// Invariant: a component retries by itself, so that its failure also ends on an idle node.

import type { NextStep } from '../core/lib/explanation.ts';

export interface Failure extends NextStep {
  /** Completes `cannot …`, and tells the failures of a node apart. */
  readonly action: string;
  readonly reason: string;
}

export interface Fallible {
  /** Empty while the component works. */
  readonly failures: readonly Failure[];
  /** Looks for a failure that an idle component would not notice. It takes at most seconds. */
  probe?(): Promise<void>;
}
