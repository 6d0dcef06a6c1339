// The issuance log's options, and the limits of it that a seed may vary.

import { LOG_LIMITS } from '../../../core/features/issuance-log/limits.ts';
import { varyLimits } from '../../plan/limits.ts';

export const LOG_OPTIONS = {
  logSecs: {
    default: 0,
    min: 0,
    max: 100_000,
    swarm: [0, 0, 0, 2, 10],
    about: 'Time between issuance log checkpoints; 0 disables the log.',
    summary: 'issuance log',
  },
} as const;

export const LOG_VARIANTS = varyLimits(LOG_LIMITS, {
  logBacklog: [16],
  logNoteMs: [1000],
  logWalkMs: [60_000],
  loggedOrders: [2],
  logBatchEntries: [1, 3],
  logBatchLength: [4000],
  logPauseMs: [1, 1000],
  logRetryMs: [200, 5000],
  logSignPauseMs: [100, 5000],
});
