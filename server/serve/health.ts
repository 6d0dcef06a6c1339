// The health checks of all features, and of the node's background work.

import { FEATURES } from '../features.ts';
import type { Check } from '../health/check.ts';
import { TASK_CHECK } from '../health/failures.ts';

const ofFeatures = await Promise.all(FEATURES.map(({ checks }) => checks?.() ?? []));

export const CHECKS: readonly Check[] = [...ofFeatures.flat(), TASK_CHECK];
