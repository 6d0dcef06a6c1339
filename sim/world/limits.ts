// Applies a run's options to the core's tables of limits. Like FoundationDB's knobs, the tables are
// shared by all nodes in the process, so they change only while a run is executing.

import { LIMITS } from '../../core/contract/limits.ts';
import { LIMITS as RUNTIME_LIMITS } from '../../core/lib/limits.ts';
import { LIMIT_NAMES, type LimitName } from '../plan/limits.ts';

type Limits = { readonly [name in LimitName]: number };

/** Runs the synchronous `action` under these limits, and then restores the previous ones. */
export function withLimits<T>(limits: Limits, action: () => T): T {
  const before = { ...LIMITS };
  assign(limits);
  try {
    return action();
  } finally {
    assign(before);
  }
}

function assign(limits: Limits): void {
  for (const table of [RUNTIME_LIMITS, LIMITS] as { [name: string]: number }[]) {
    for (const name of LIMIT_NAMES) if (name in table) table[name] = limits[name];
  }
}
