// Retention in the simulator.

import type { Feature } from '../feature.ts';
import { job } from '../operator.ts';
import { MUTANTS } from './mutants.ts';
import { confirmPruning, revokeOldest } from './plan.ts';
import { pruning } from './pruning.ts';
import { RETENTION_EDGE_CASES, RETENTION_MODELS } from './results.ts';
import { pruningWatermark } from './watermark.ts';

export const RETENTION: Feature = {
  name: 'retention',
  checkers: [pruning, pruningWatermark],
  mutants: MUTANTS,
  operations: {
    prune: job(confirmPruning),
    'revoke-oldest': job(revokeOldest),
    'retention-status': job((operator, node) =>
      operator.command(node, { kind: 'retention-status' }),
    ),
  },
  models: RETENTION_MODELS,
  edgeCases: RETENTION_EDGE_CASES,
};
