// The tables of all admin API routes and console pages, from the list of features.
// Invariant: no two routes match the same request.

import { descriptionRoutes } from './api/openapi.ts';
import type { Route } from './api/route.ts';
import type { ConsolePage } from './console/page.ts';
import { FEATURES } from './features.ts';

export const ROUTES: readonly Route[] = [
  ...(await Promise.all(FEATURES.map(({ routes }) => routes?.() ?? []))).flat(),
  ...descriptionRoutes(() => ROUTES),
];

export const SINGLE_SIGN_ON = await FEATURES.find((each) => each.singleSignOn)?.singleSignOn?.();

export const PAGES: readonly ConsolePage[] = (
  await Promise.all(FEATURES.map(({ pages }) => pages?.() ?? []))
).flat();
