// The first page: findings, the cluster, upcoming expiries, issuance and failures.
// Invariant: a figure that is a link leads to what it counts, and an unread list never shows as empty.
// Never here: counting (server/features/certificates/queries/statistics.ts).

import { formatDate, formatSecond } from '../../../io/printable.ts';
import { renderFix } from '../../console/controls.ts';
import { badge, capitalized, number } from '../../console/format.ts';
import { heading, type Viewer } from '../../console/frame.ts';
import { type Html, html } from '../../console/html.ts';
import { type ConsolePage, consolePage } from '../../console/page.ts';
import { UI } from '../../console/paths.ts';
import { barPlot } from '../../console/plots.ts';
import { empty, renderTable } from '../../console/tables.ts';
import type { CaList } from '../ca/api/authorities.ts';
import { caExpiries } from '../ca/pages.ts';
import { MISSED_DAYS } from '../certificates/queries/states.ts';
import type { Statistics, Week } from '../certificates/queries/statistics.ts';
import { healthOf } from '../cluster/console/health.ts';
import { clusterSummary } from '../cluster/console/page.ts';
import type { ClusterStatus } from '../cluster/schemas.ts';
import { backupText, coverageText, detailLines, graceText, summarize } from './findings-text.ts';
import type { FindingList, ShownFinding } from './schemas.ts';

const TONES = { error: 'bad', warning: 'warn', advice: 'plain' } as const;

export const OVERVIEW_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/',
    title: 'Overview',
    section: 'Home',
    routes: ['/admin/stats', '/admin/gossip/status', '/admin/ca', '/admin/findings'],
    allowsDisabled: '/admin/gossip/status',
    render: overview,
  }),
];

const REFRESH_SECS = 5;

function overview(
  statistics: Statistics,
  { nowMs }: Viewer,
  status: ClusterStatus | null | undefined,
  cas: CaList | undefined,
  findings: FindingList | undefined,
): Html {
  return html`${heading('Overview')}
<div id="live" data-live="${REFRESH_SECS}">
${findingsCard(findings, nowMs, status ? healthOf(status).verdict : undefined)}
${clusterSummary(status)}
${tiles(statistics)}
<p class="note">Counted at ${formatSecond(statistics.countedMs)}, without the certificates that Akamu issues to itself.</p>
${adviceCard(findings)}
<div class="columns">${expiryPlot(statistics)}${issuancePlot(statistics)}</div>
<div class="columns"><section>
<h2>Failures in the last 30 days</h2>
${reasonsOf(statistics)}
<p><a href="${UI}/orders?state=invalid">View recent failed orders</a></p>
</section><section>
<h2>Certificate authorities</h2>
${cas && caExpiries(cas, nowMs)}
</section></div>
</div>`;
}

function tiles({ valid, accounts, overdue, missed, days }: Statistics): Html {
  const issued = days.reduce((sum, each) => sum + each.issued, 0);
  return html`<div class="tiles">
<a class="tile" href="${UI}/certificates?state=valid"><span>Valid certificates</span><b>${number(valid)}</b></a>
${alarmTile('Overdue for renewal', overdue, 'renewal=overdue&soonest=true')}
${alarmTile(`Expired unrenewed in the last ${MISSED_DAYS} days`, missed, 'renewal=missed')}
<div class="tile"><span>Issued in the last 30 days</span><b>${number(issued)}</b></div>
<a class="tile" href="${UI}/accounts"><span>Accounts</span><b>${number(accounts)}</b></a>
</div>`;
}

function alarmTile(title: string, count: number, query: string): Html {
  return html`<a class="tile${count > 0 ? ' alarm' : ''}" href="${UI}/certificates?${query}"><span>${title}</span><b>${number(count)}</b></a>`;
}

function expiryPlot({ weeks }: Statistics): Html {
  const bars = weeks.map((week) => {
    const { fromMs, ending, notRenewed, overdue } = week;
    // These are counted one after the other while certificates come in, so they can disagree.
    const calm = Math.max(0, ending - notRenewed);
    const later = Math.max(0, notRenewed - overdue);
    return {
      label: labelOf(fromMs),
      words: `Week of ${formatDate(fromMs)}: ${ending} expiring, ${calm} already renewed, ${overdue} overdue`,
      counts: { alarm: overdue, calm, later },
      href: listPath(week),
    };
  });
  const legend = { alarm: 'Overdue', calm: 'Already renewed', later: 'Not overdue' };
  return barPlot({ title: 'Upcoming expiries', unit: 'Certificates per week', legend, bars });
}

function issuancePlot({ days }: Statistics): Html {
  const bars = days.map(({ fromMs, issued, failed }) => ({
    label: labelOf(fromMs),
    words: `${formatDate(fromMs)}: ${issued} issued, ${failed} failed`,
    counts: { alarm: failed, calm: issued },
  }));
  const legend = { calm: 'Certificates issued', alarm: 'Failed validations and orders' };
  return barPlot({ title: 'Issuance', unit: 'Certificates and failures per day', legend, bars });
}

function reasonsOf({ reasons }: Statistics): Html {
  if (reasons.length === 0) return empty('No failures.');
  const rows = reasons.map(({ count, words, type }) => {
    return [html`<span title="${type}">${capitalized(words)}</span>`, number(count)];
  });
  return renderTable(
    [
      ['Reason', 'wrap'],
      ['Count', 'end'],
    ],
    rows,
    'narrow',
  );
}

function listPath(week: Week): string {
  const query = new URLSearchParams({
    endsAfter: formatDate(week.fromMs),
    endsBefore: formatDate(week.untilMs),
    soonest: 'true',
    state: 'valid',
  });
  return `${UI}/certificates?${query.toString()}`;
}

function labelOf(ms: number): string {
  return new Date(ms).toLocaleString('en', { month: 'short', day: 'numeric', timeZone: 'UTC' });
}

/** The errors and warnings. `cluster` is the verdict on the cluster. */
export function findingsCard(list: FindingList | undefined, nowMs: number, cluster?: string): Html {
  const findings = list?.findings.filter(({ severity }) => severity !== 'advice') ?? [];
  const tone = findings[0] ? TONES[findings[0].severity] : 'good';
  const verdict = list ? badge(summarize(findings), tone) : badge('status unavailable', 'bad');
  const notes = [list && coverageText(list), graceText(cluster, list?.findings)];
  const backup = backupText(list?.lastBackupMs, nowMs);
  return html`<section class="card findings"><h2>Health ${verdict}</h2>
${backup && html`<p class="note">Last backup: ${backup}.</p>`}
${notes.flatMap((note) => (note ? html`<p class="note">${capitalized(note)}.</p>` : []))}
${findings.length === 0 ? undefined : html`<ul>${findings.map(renderFinding)}</ul>`}
</section>`;
}

export function adviceCard(list: FindingList | undefined): Html | undefined {
  const advice = list?.findings.filter(({ severity }) => severity === 'advice') ?? [];
  if (advice.length === 0) return undefined;
  return html`<details class="card findings"><summary id="advice">Advice ${badge(String(advice.length))}</summary>
<ul>${advice.map(renderFinding)}</ul>
</details>`;
}

function renderFinding(finding: ShownFinding): Html {
  const { code, severity, message, fix, command, page } = finding;
  return html`<li><span>${badge(severity, TONES[severity])}</span><div>
<h3>${page === null ? message : html`<a href="${page}">${message}</a>`}</h3>
${detailLines(finding).map((line) => html`<span class="detail">${line}</span>`)}
<p>${renderFix(fix, command)}</p>
</div><p class="code">Code: <code>${code}</code></p></li>`;
}
