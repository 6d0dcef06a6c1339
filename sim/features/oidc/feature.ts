// Single sign-on in the simulator.

import type { Feature } from '../feature.ts';
import { job } from '../operator.ts';
import { singleSignOn } from './invariant.ts';
import { MUTANTS } from './mutants.ts';
import { disable, logIn } from './people.ts';

export const OIDC: Feature = {
  checkers: [singleSignOn],
  mutants: MUTANTS,
  operations: { 'oidc-login': job(logIn), 'oidc-disable': job(disable) },
};
