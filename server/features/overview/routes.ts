// The admin routes for findings and statistics. Invariant: they need no running node.

import { isWithin, mayAct } from '../../../core/lib/role.ts';
import { done } from '../../../core/runtime/result.ts';
import { type Caller, route } from '../../api/route.ts';
import { found } from '../../api/search.ts';
import { UI } from '../../console/paths.ts';
import type { OpenFinding } from '../../health/monitor.ts';
import { LastBackup } from '../backup/last-backup.ts';
import { issuerStandings } from '../ca/issuers.ts';
import { STATISTICS } from '../certificates/api/schemas/statistics.ts';
import { FINDINGS, type ShownFinding } from './schemas.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    overview: typeof OVERVIEW_ROUTES;
  }
}

/** A request shares the run of a check that started just before it. */
const SHARED_RUN_MS = 1_000;

export const OVERVIEW_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/findings',
    syncsFirst: false,
    minRole: 'auditor',
    isByCa: true,
    description: 'List what is wrong, with the next step for each finding.',
    returns: FINDINGS,
    run: async ({ server: { health, slots }, caller }) => {
      const startedMs = Date.now();
      await health.refresh();
      const { asOfMs, unfinished } = health.coverage;
      const visible = health.findings.filter((each) => maySee(caller, each));
      const lastBackupMs = caller.cas === undefined ? slots.get(LastBackup).atMs : undefined;
      return done({
        findings: visible.map((each) => shown(each, caller, startedMs)),
        asOfMs: unlessCurrent(asOfMs, startedMs),
        unfinishedChecks: unfinished,
        ...(lastBackupMs !== undefined && { lastBackupMs }),
      });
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

function shown(finding: OpenFinding, { role }: Caller, startedMs: number): ShownFinding {
  const { code, severity, subject = null, message, fix, command = null } = finding;
  const maySeeDetails = mayAct(role, finding.detailsRole ?? 'auditor');
  const { details = [], detailsTotal } = maySeeDetails ? finding : {};
  const page = finding.page === undefined ? null : UI + finding.page;
  const asOfMs = unlessCurrent(finding.asOfMs, startedMs);
  return {
    code,
    severity,
    subject,
    message,
    details,
    ...(detailsTotal && { detailsTotal }),
    fix,
    command,
    page,
    asOfMs,
  };
}

function unlessCurrent(asOfMs: number | undefined, startedMs: number): number | null {
  return asOfMs === undefined || asOfMs > startedMs - SHARED_RUN_MS ? null : asOfMs;
}
