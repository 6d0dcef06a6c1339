// CA rollover, revoked intermediates and subordinate CAs in the simulator.

import type { Feature } from '../feature.ts';
import { CA_EDGE_CASES } from './edge-cases.ts';
import { revokedKeys, rollover, rootCrls, servedChains } from './invariants.ts';
import { MUTANTS } from './mutants.ts';
import { CA_ACTIONS } from './operations.ts';
import { CA_MODELS } from './results.ts';
import { standings } from './standings.ts';
import { subordinates } from './subordinates.ts';

export const CA_FEATURE: Feature = {
  name: 'ca',
  ...CA_ACTIONS,
  checkers: [rollover, revokedKeys, rootCrls, servedChains, standings, subordinates],
  mutants: MUTANTS,
  models: CA_MODELS,
  edgeCases: CA_EDGE_CASES,
};
