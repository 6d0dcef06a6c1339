// Order rules for tests.

import type { OrderRules } from '../contract/rules.ts';

/** Rules that restrict nothing but what `changes` sets. */
export function orderRules(changes: Partial<OrderRules> = {}): OrderRules {
  return { excluded: {}, bindings: new Map(), accounts: new Map(), ...changes };
}
