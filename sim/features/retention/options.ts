// The option that turns on pruning, and the limits of it that a seed may vary.

import { RETENTION_LIMITS } from '../../../core/features/retention/limits.ts';
import { varyLimits } from '../../plan/limits.ts';

export const RETENTION_OPTIONS = {
  retentionHours: {
    default: 0,
    min: 0,
    max: 100_000,
    about: 'How long expired certificates are kept, at least 25; 0 means forever.',
    summary: 'pruning',
  },
} as const;

const { table, options } = varyLimits(RETENTION_LIMITS, {
  pruneStepMs: [],
  pruneCheckMs: [],
  prunePage: [1, 3],
});

/** The watermark must move within a short run. */
export const RETENTION_VARIANTS = {
  table,
  options: {
    ...options,
    pruneStepMs: { ...options.pruneStepMs, swarm: [10_000, 30_000] },
  },
};
