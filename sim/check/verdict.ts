// The result of a run: its verdict, violations and counters.
// Plain data only; sim/run.ts produces it.

import type { MessageDecision } from '../plan/plan.ts';
import type { Violation } from './checker.ts';

export type Verdict = 'pass' | 'crash' | 'safety' | 'liveness';

export const USAGE_CODE = 1;

/** Exit code of each verdict; 5 is for nondeterminism. */
export const EXIT_CODES: { readonly [V in Verdict]: number } = {
  pass: 0,
  crash: 2,
  safety: 3,
  liveness: 4,
};

/** Where the core threw. */
export interface CrashSite extends Pick<Violation, 'atUs' | 'event' | 'record'> {
  readonly node: number;
  /** The node's latest input, as in `--trace`. */
  readonly input: string;
}

export interface Result {
  readonly verdict: Verdict;
  readonly violations: readonly Violation[];
  /** A hash of every event, as 16 hex digits. */
  readonly traceHash: string;
  readonly events: number;
  /** Observation counts by kind and checker counters, sorted by name. */
  readonly counts: { readonly [name: string]: number };
  /** How often each coverage mark was reached, sorted by name. */
  readonly marks: { readonly [name: string]: number };
  /** How many cases each checker judged, if any, and how many each allowance excused. */
  readonly judged: { readonly [checker: string]: number };
  readonly excused: { readonly [allowance: string]: number };
  /** The minimum of each checker measurement, sorted by name. */
  readonly figures: { readonly [name: string]: number };
  readonly virtualUs: number;
  /** The faults that rates such as `lossPpm` caused, unless there were thousands. */
  readonly messageFaults?: readonly MessageDecision[] | undefined;
  /** Why the cluster did not have to recover. */
  readonly deadEnd?: string | undefined;
  /** The message and stack, if the core threw. */
  readonly failure?: string;
  readonly crash?: CrashSite | undefined;
}

/** A state from which the cluster cannot recover, by design. */
export interface DeadEnd {
  readonly reason: string;
  /** `actors`: clients and operators cannot finish, but the nodes must still settle. */
  readonly blocks: 'actors' | 'everything';
}
