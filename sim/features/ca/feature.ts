// CA rollover and revoked intermediates in the simulator.

import type { Feature } from '../feature.ts';
import { revokedKeys, rollover, rootCrls, servedChains } from './invariants.ts';
import { MUTANTS } from './mutants.ts';
import { CA_ACTIONS } from './operations.ts';

export const CA_FEATURE: Feature = {
  ...CA_ACTIONS,
  checkers: [rollover, revokedKeys, rootCrls, servedChains],
  mutants: MUTANTS,
};
