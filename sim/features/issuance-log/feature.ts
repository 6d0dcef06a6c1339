// The issuance log in the simulator.

import type { Feature } from '../feature.ts';
import { logCompleteness } from './invariant/completeness.ts';
import { logConsistency } from './invariant/consistency.ts';
import { logContent } from './invariant/content.ts';
import { logMajority } from './invariant/majority.ts';
import { logVoters } from './invariant/voters.ts';
import { logVotes } from './invariant/votes.ts';
import { MUTANTS } from './mutants.ts';
import { LOG_EDGE_CASES, LOG_MODELS } from './results.ts';
import { TRACER } from './tracer.ts';

export const ISSUANCE_LOG: Feature = {
  name: 'issuance-log',
  checkers: [logContent, logMajority, logConsistency, logCompleteness, logVotes, logVoters],
  mutants: MUTANTS,
  tracer: TRACER,
  models: LOG_MODELS,
  edgeCases: LOG_EDGE_CASES,
};
