// Applies a run's options to the core's tables of limits. Like FoundationDB's knobs, the tables are
// shared by all nodes in the process, so they change only while a run is executing.

import { LIMIT_NAMES, LIMIT_TABLES, type LimitName } from '../plan/limits.ts';

type Limits = { readonly [name in LimitName]: number };

/** Runs the synchronous `action` under these limits, and then restores the previous ones. */
export function withLimits<T>(limits: Limits, action: () => T): T {
  const before = Object.assign({}, ...LIMIT_TABLES) as Limits;
  assign(limits);
  try {
    return action();
  } finally {
    assign(before);
  }
}

function assign(limits: Limits): void {
  for (const table of LIMIT_TABLES as { [name: string]: number }[]) {
    for (const name of LIMIT_NAMES) if (name in table) table[name] = limits[name];
  }
}
