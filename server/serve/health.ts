// The health checks of all features.

import { FEATURES } from '../features.ts';
import type { Check } from '../health/check.ts';

export const CHECKS: readonly Check[] = (
  await Promise.all(FEATURES.map(({ checks }) => checks?.() ?? []))
).flat();
