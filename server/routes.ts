// The table of all admin API routes, from the list of features. The docs, the role tests and the
// listener are all derived from it. Invariant: no two routes match the same request.

import { descriptionRoutes } from './api/openapi.ts';
import type { Route } from './api/route.ts';
import { FEATURES } from './features.ts';

export const ROUTES: readonly Route[] = [
  ...(await Promise.all(FEATURES.map(({ routes }) => routes?.() ?? []))).flat(),
  ...descriptionRoutes(() => ROUTES),
];
