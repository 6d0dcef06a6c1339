// Single sign-on in the simulator.

import { onCommand } from '../../check/mutant.ts';
import type { Feature } from '../feature.ts';
import { job } from '../operator.ts';
import { singleSignOn } from './invariant.ts';
import { disable, logIn, OIDC_EDGE_CASES } from './people.ts';
import { OIDC_MODELS } from './results.ts';

export const OIDC: Feature = {
  name: 'oidc',
  checkers: [singleSignOn],
  mutants: [
    {
      name: 'identifies SSO users by name instead of subject',
      what: "a login derives the operator's ID from the name claim",
      violates: 'a person is one operator, with the role of their login',
      seeds: 4,
      options: { clients: 0, ssoPerHour: 3600 },
      build: onCommand('oidc-login', ({ claims }) => ({ subject: String(claims[0]?.['upn']) })),
    },
  ],
  operations: { 'oidc-login': job(logIn), 'oidc-disable': job(disable) },
  models: OIDC_MODELS,
  edgeCases: OIDC_EDGE_CASES,
};
