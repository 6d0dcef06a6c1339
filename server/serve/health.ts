// The health checks of all features, and of the node's background work.

import { FEATURES } from '../features.ts';
import type { Check } from '../health/check.ts';
import { TASK_CHECK } from '../health/failures.ts';

/** Checks keep state between runs, so each node needs its own. */
export async function createChecks(): Promise<readonly Check[]> {
  const ofFeatures = await Promise.all(FEATURES.map(({ checks }) => checks?.() ?? []));
  return [...ofFeatures.flat(), TASK_CHECK];
}
