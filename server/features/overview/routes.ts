// The admin route for statistics. Invariant: it needs no running node.

import { route } from '../../api/route.ts';
import { found } from '../../api/search.ts';
import { STATISTICS } from '../acme/api/schemas/statistics.ts';
import { countAll } from '../acme/queries/statistics.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    overview: typeof OVERVIEW_ROUTES;
  }
}

export const OVERVIEW_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/stats',
    minRole: 'auditor',
    description: 'Get counts of upcoming expiries, issued certificates and failures.',
    returns: STATISTICS,
    run: async ({ server }) => found(server.statistics.get(countAll)),
  }),
];
