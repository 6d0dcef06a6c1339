// Who takes part in the runs of the command line: everybody, and the real cryptography for worlds that
// want it.

import type { Plan } from '../plan/plan.ts';
import { workloadOf } from '../registry.ts';
import type { Setup } from '../run.ts';
import { realCrypto } from './real-crypto.ts';

export function setupOf(plan: Plan): Setup {
  return { ...workloadOf(plan), realCrypto };
}
