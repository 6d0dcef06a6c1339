// `akamu status`: readiness, CAs, certificates, cluster and findings of the running server.
// Invariant: a part that the server withholds is null, and is never shown as healthy or empty.

import { pluralize } from '../../../core/lib/time.ts';
import { oneWayText } from '../../../io/peer/one-way-links.ts';
import { NO_EXPIRY_MS } from '../../../io/pki/x509/certificate.ts';
import { AdminFailure, type AdminServer, callAdmin, callRoute } from '../../cli/admin-client.ts';
import { type Context, EXIT, type ExitCode, type OptionValues } from '../../cli/command.ts';
import { formatDetails } from '../../cli/search-results.ts';
import { findServer, show } from '../../cli/server-command.ts';
import { expiryText } from '../ca/cli/show.ts';
import type { CaDetails } from '../ca/queries.ts';
import { fetchCluster } from '../cluster/cli/status.ts';
import { type Health, healthOf } from '../cluster/console/health.ts';
import type { ClusterStatus } from '../cluster/schemas.ts';
import { backupText, coverageText, findingText, graceText, summarize } from './findings-text.ts';
import type { FindingList, ShownFinding } from './schemas.ts';
import { countedAt } from './stats.ts';

/** What --json prints. */
export interface ServerStatus {
  readonly healthy: boolean;
  readonly ready: boolean;
  /** Why the node is not ready. */
  readonly reason: string | null;
  /** Both are null if the server shows no CA to the caller. */
  readonly version: string | null;
  readonly directoryUrl: string | null;
  readonly cas: readonly CaStatus[];
  readonly certificates: CertificateCounts | null;
  /** Present if `certificates` is null because the count is not ready yet. */
  readonly unfinishedCounts?: true;
  readonly cluster: ClusterHealth | null;
  /** Null from a server that cannot check the caller's token. */
  readonly findings: readonly ShownFinding[] | null;
  /** As in `GET /admin/findings`. All are absent if `findings` is null. */
  readonly findingsAsOfMs?: FindingList['asOfMs'] | undefined;
  readonly unfinishedChecks?: FindingList['unfinishedChecks'] | undefined;
  readonly lastBackupMs?: FindingList['lastBackupMs'];
}

type CaStatus = Pick<
  CaDetails,
  'id' | 'name' | 'isDefault' | 'expiresMs' | 'isRevoked' | 'isRetired'
>;

interface CertificateCounts {
  readonly valid: number;
  /** Those that expire within 7 days and are overdue for renewal. */
  readonly expiring: number;
  readonly overdue: number;
  readonly missed: number;
  /** Since midnight UTC. */
  readonly issuedToday: number;
  readonly failedToday: number;
  readonly countedMs: number;
}

interface ClusterHealth {
  readonly mode: 'single-node' | 'cluster';
  readonly healthy: boolean;
  readonly nodes: number;
  /** URLs. */
  readonly unreachable: readonly string[];
  /** URLs of nodes that may be down, because this node has not checked them lately. */
  readonly unconfirmed: readonly string[];
  /** A description of each link that works in only one direction. */
  readonly oneWayLinks: readonly string[];
  readonly verdict: Health['verdict'];
  readonly problems: Health['problems'];
  /** This node's name. */
  readonly name?: string;
}

/** The first count after a start can take many seconds. With --json, the usual timeout applies. */
const COUNT_WAIT_MS = 2_000;

const SINGLE_NODE: ClusterHealth = {
  mode: 'single-node',
  healthy: true,
  nodes: 1,
  unreachable: [],
  unconfirmed: [],
  oneWayLinks: [],
  verdict: 'healthy',
  problems: [],
};

export async function showServerStatus(values: OptionValues, context: Context): Promise<ExitCode> {
  const server = await findServer(values, context);
  const startedMs = Date.now();
  const status = await fetchStatus(server, values.has('json') ? undefined : COUNT_WAIT_MS);
  show(values, context, status, (shown) => statusText(shown, startedMs));
  return status.healthy ? EXIT.ok : EXIT.failure;
}

async function fetchStatus(server: AdminServer, countWaitMs?: number): Promise<ServerStatus> {
  const readiness = await callAdmin(server, 'GET', '/readyz');
  const ready = readiness.status === 200;
  const reason = readiness.text.replace(/^not ready: /, '').trim();
  const withheld = (error: unknown): null => {
    const status = error instanceof AdminFailure ? error.status : undefined;
    if (status === 403 || (status === 503 && !ready)) return null;
    throw error;
  };
  const list = await callRoute(server, 'GET /admin/ca', {}, 'items').catch(withheld);
  const items = list?.items ?? [];
  const cluster = await fetchCluster(server).then(
    (status) => (status ? clusterHealthOf(status) : SINGLE_NODE),
    withheld,
  );
  const found = await callRoute(server, 'GET /admin/findings', {}, 'findings').catch(withheld);
  const findings = found?.findings ?? null;
  const counting = fetchCounts({ ...server, timeoutMs: countWaitMs }).catch(withheld);
  const certificates = await counting.catch((error) => {
    if (error instanceof AdminFailure && (error.isTransient || error.status === 503))
      return undefined;
    throw error;
  });
  const cas = items.map(({ id, name, isDefault, expiresMs, isRevoked, isRetired }) => {
    return { id, name, isDefault, expiresMs, isRevoked, isRetired };
  });
  return {
    healthy: ready && findings?.some(({ severity }) => severity === 'error') === false,
    ready,
    reason: ready ? null : reason.replaceAll('\n', '; '),
    version: items[0]?.version ?? null,
    directoryUrl: items[0]?.directoryUrl ?? null,
    cas,
    certificates: certificates ?? null,
    ...(certificates === undefined && { unfinishedCounts: true }),
    cluster,
    findings,
    findingsAsOfMs: found?.asOfMs,
    unfinishedChecks: found?.unfinishedChecks,
    lastBackupMs: found?.lastBackupMs,
  };
}

async function fetchCounts(server: AdminServer): Promise<CertificateCounts> {
  const statistics = await callRoute(server, 'GET /admin/stats', {}, 'weeks');
  const { valid, overdue, missed, weeks, days, countedMs } = statistics;
  const { issued = 0, failed = 0 } = days.at(-1) ?? {};
  const expiring = weeks[0]?.overdue ?? 0;
  return { valid, expiring, overdue, missed, issuedToday: issued, failedToday: failed, countedMs };
}

export function clusterHealthOf(status: ClusterStatus): ClusterHealth {
  const { verdict, nodes, unconfirmed, problems } = healthOf(status);
  const down = status.members.filter(({ reachable }) => reachable !== true).map(({ url }) => url);
  return {
    mode: 'cluster',
    healthy: verdict === 'healthy',
    nodes: nodes.length,
    unreachable: [...down, ...status.strangers],
    unconfirmed,
    oneWayLinks: status.members.flatMap(({ url, blocked }) => {
      return blocked ? [oneWayText(url, blocked, status.reasons[url])] : [];
    }),
    verdict,
    problems,
    name: nodes[0]!.name,
  };
}

export function statusText(status: ServerStatus, nowMs: number): string {
  const { ready, reason, version, directoryUrl, cas, certificates: counts, cluster } = status;
  const { findings, findingsAsOfMs: asOfMs = null, unfinishedChecks = 0 } = status;
  const uncounted = status.unfinishedCounts ? 'not counted yet; run akamu stats' : null;
  // An operator who is restricted to some CAs gets no counts, and only some findings.
  const isRestricted = ready && counts === null && uncounted === null;
  const summary = formatDetails([
    ['node', ready ? 'ready' : `not ready: ${reason}`],
    ['name', cluster?.name ?? null],
    ['version', version && `akamu ${version}`],
    ['directory', directoryUrl],
    ...cas.map((ca) => ['CA', caText(ca, nowMs)] as const),
    ['certificates', counts ? `${counts.valid} valid` : uncounted],
    ['expiring', counts && expiringText(counts)],
    ['today (UTC)', counts && `${counts.issuedToday} issued, ${counts.failedToday} failed`],
    ['counted', (counts && countedAt(counts.countedMs, nowMs)) ?? null],
    ['cluster', cluster && clusterText(cluster)],
    ['', graceText(cluster?.verdict, findings)],
    ['last backup', backupText(status.lastBackupMs, nowMs) ?? null],
    ['health', findings && `${summarize(findings)}${isRestricted ? ' that you can see' : ''}`],
    ['checks', coverageText({ asOfMs, unfinishedChecks }) ?? null],
  ]);
  return summary + (findings ?? []).map(findingText).join('');
}

function expiringText({ overdue, missed }: CertificateCounts): string {
  return `${overdue} overdue for renewal, ${missed} recently expired without renewal`;
}

function caText(ca: CaStatus, nowMs: number): string {
  if (ca.isRetired) return `${ca.id}, retired`;
  const name = ca.isDefault && ca.id !== 'default' ? `${ca.id} (default)` : ca.id;
  if (ca.isRevoked) return `${name}, revoked`;
  if (ca.expiresMs >= NO_EXPIRY_MS) return `${name}, never expires`;
  return `${name}, valid until ${expiryText(ca.expiresMs, nowMs)}`;
}

function clusterText({ mode, verdict, nodes, unreachable, unconfirmed }: ClusterHealth): string {
  if (mode === 'single-node') return 'single-node mode';
  const count = `${nodes - unreachable.length - unconfirmed.length} of ${pluralize(nodes, 'node')} reachable`;
  return `${verdict}, ${count}`;
}
