// What a run ends with: its verdict, and what was found and counted on the way.
// Invariant: plain data. Never here: how a run comes to it (sim/run.ts).

import type { Violation } from './checker.ts';

export const VERDICTS = ['pass', 'crash', 'safety', 'liveness'] as const;
export type Verdict = (typeof VERDICTS)[number];

export const USAGE_CODE = 1;

/** Exit code of each verdict; 5 is for nondeterminism. */
export const EXIT_CODES: { readonly [V in Verdict]: number } = {
  pass: 0,
  crash: 2,
  safety: 3,
  liveness: 4,
};

export interface Result {
  readonly verdict: Verdict;
  readonly violations: readonly Violation[];
  /** 16 hexadecimal digits over every event. */
  readonly traceHash: string;
  readonly events: number;
  /** Observations by kind and what checkers counted, sorted by name. */
  readonly counts: { readonly [name: string]: number };
  /** How often each situation worth reaching was reached, sorted by name. */
  readonly marks: { readonly [name: string]: number };
  /** The smallest of what checkers measured, sorted by name. */
  readonly figures: { readonly [name: string]: number };
  readonly virtualUs: number;
  /** The core threw: its message and stack. */
  readonly failure?: string;
}
