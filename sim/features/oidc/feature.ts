// Single sign-on in the simulator.

import type { Feature } from '../feature.ts';
import { job } from '../operator.ts';
import { singleSignOn } from './invariant.ts';
import { MUTANTS } from './mutants.ts';
import { disable, logIn, OIDC_EDGE_CASES } from './people.ts';
import { OIDC_MODELS } from './results.ts';

export const OIDC: Feature = {
  name: 'oidc',
  checkers: [singleSignOn],
  mutants: MUTANTS,
  operations: { 'oidc-login': job(logIn), 'oidc-disable': job(disable) },
  models: OIDC_MODELS,
  edgeCases: OIDC_EDGE_CASES,
};
