// The admin routes for findings and statistics. Invariant: they need no running node.

import { isWithin, mayAct } from '../../../core/lib/role.ts';
import { done } from '../../../core/runtime/result.ts';
import { type Caller, route } from '../../api/route.ts';
import { found } from '../../api/search.ts';
import { UI } from '../../console/paths.ts';
import type { OpenFinding } from '../../health/monitor.ts';
import { STATISTICS } from '../acme/api/schemas/statistics.ts';
import { issuerStandings } from '../ca/issuers.ts';
import { FINDINGS, type ShownFinding } from './schemas.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    overview: typeof OVERVIEW_ROUTES;
  }
}

export const OVERVIEW_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/findings',
    syncsFirst: false,
    minRole: 'auditor',
    isByCa: true,
    description: 'List what is wrong, with the next step for each finding.',
    returns: FINDINGS,
    run: async ({ server: { health }, caller }) => {
      await health.refresh();
      return done({ findings: health.findings.filter((each) => maySee(caller, each)).map(shown) });
    },
  }),
  route({
    method: 'GET',
    path: '/admin/stats',
    syncsFirst: false,
    minRole: 'auditor',
    description: 'Get counts of upcoming expiries, issued certificates and failures.',
    returns: STATISTICS,
    run: async ({ server }) => found(server.statistics.all(issuerStandings(server.authorities))),
  }),
];

function maySee({ role, cas }: Caller, { minRole = 'auditor', ca }: OpenFinding): boolean {
  return mayAct(role, minRole) && (cas === undefined || (ca !== undefined && isWithin(cas, ca)));
}

function shown(finding: OpenFinding): ShownFinding {
  const { code, severity, subject = null, message, details = [], fix, command = null } = finding;
  const page = finding.page === undefined ? null : UI + finding.page;
  return { code, severity, subject, message, details, fix, command, page };
}
