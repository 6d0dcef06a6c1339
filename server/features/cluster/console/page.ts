// The cluster page, and its summary for the overview.
// Invariant: a status that could not be read is never shown as healthy, or as single-node mode.

import { elide } from '../../../../io/printable.ts';
import { renderCommand, renderFix } from '../../../console/controls.ts';
import { badge, capitalized, hostOf, number } from '../../../console/format.ts';
import { heading } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { type ConsolePage, consolePage } from '../../../console/page.ts';
import { UI } from '../../../console/paths.ts';
import {
  type Cell,
  type Column,
  empty,
  renderDetails,
  renderTable,
} from '../../../console/tables.ts';
import { nodeName } from '../../../health/check.ts';
import type { ClusterStatus, MemberStatus } from '../schemas.ts';
import {
  type Health,
  healthOf,
  lastSyncText,
  type NodeState,
  type Problem,
  reachableText,
  skewText,
} from './health.ts';

/** A larger cluster has only its table. */
const MAX_PEERS = 16;
const NAME_WIDTH = 22;
/** x is in percent and y in pixels, so that text keeps its size. */
const CENTER = { x: 50, y: 136, flatY: 20 } as const;
const RADIUS = { x: 36, y: 110 } as const;

export const CLUSTER_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/cluster',
    title: 'Cluster',
    section: 'Infrastructure',
    isEnabled: ({ gossip }) => gossip !== undefined,
    routes: ['/admin/gossip/status'],
    allowsDisabled: '/admin/gossip/status',
    render: clusterPage,
  }),
];

const REFRESH_SECS = 5;
const COLUMNS: readonly Column[] = [
  ['Node', 'wrap'],
  'Status',
  'Version',
  'Last sync',
  ['Lag out', 'end'],
  ['Lag in', 'end'],
  ['Clock', 'end'],
  'Data',
];
const VERDICT_TONES = { healthy: 'good', unconfirmed: 'warn', degraded: 'bad' } as const;
const DIGESTS = { equal: 'Matches', different: 'Differs', unknown: 'Not compared' } as const;

/** Null in single-node mode. */
export function clusterPage(status: ClusterStatus | null): Html {
  if (status === null) {
    const fix = html`add a <code>[gossip]</code> section to its config file. Then, on another machine, run: ${renderCommand('akamu cluster join')}`;
    return html`${heading('Cluster')}
${empty(html`This node runs in single-node mode. For high availability, ${fix}`)}`;
  }
  const health = healthOf(status);
  const rows = health.nodes.map(({ name, url, version, text, tone, member }, at) => [
    nodeCell(name, url, at === 0 ? status.node : member?.node, at === 0),
    badge(text, tone),
    version ?? '–',
    ...(member === undefined ? ['', '', '', '', ''] : cellsOf(member)),
  ]);
  const removed = status.removed.map(
    (id) => html`<li title="${id}">${nodeName(status.names, id)}</li>`,
  );
  return html`<div id="live" data-live="${REFRESH_SECS}">
${heading(html`Cluster ${verdictOf(health)}`, { lead: `${reachableText(health)}, as seen from this node.` })}
${problemList(health.problems)}
${renderTable(COLUMNS, rows)}
${clusterMap(health.nodes)}
${removed.length === 0 ? undefined : html`<h2>Removed nodes</h2><ul class="card plain">${removed}</ul>`}
<h2>What the columns mean</h2>
${renderDetails([
  ['Lag out', 'Replication lag to the peer: the number of events that it has not received yet.'],
  [
    'Lag in',
    'Replication lag from the peer: the number of its events that this node has not received yet.',
  ],
  ['Clock', "The peer's clock, compared with this node's."],
  [
    'Data',
    'Whether the checksums of the two databases match. They are compared when there is no lag.',
  ],
])}
</div>`;
}

/** Null in single-node mode; undefined if the status could not be read. */
export function clusterSummary(status: ClusterStatus | null | undefined): Html {
  const link = html`<a href="${UI}/cluster">Cluster</a>`;
  if (!status) {
    const state = status === null ? badge('single-node mode') : badge('status unavailable', 'bad');
    return html`<section class="card health"><h2>${link} ${state}</h2></section>`;
  }
  const health = healthOf(status);
  const { nodes } = health;
  return html`<section class="card health">
<h2>${link} ${verdictOf(health)} <span class="note">${reachableText(health)}</span></h2>
<ul class="nodes">${nodes.map(({ name, text, tone }) => html`<li><i class="${tone}"></i>${name} <span class="note">${text}</span></li>`)}</ul>
</section>`;
}

function nodeCell(name: string, url: string, id: string | undefined, isSelf: boolean): Html {
  const host = html`<span class="detail" title="${url}">${name === hostOf(url) ? '' : hostOf(url)}</span>`;
  return html`<b title="${id}">${name}</b> <span class="note">${isSelf ? 'this node' : ''}</span>${host}`;
}

function verdictOf({ verdict }: Health): Html {
  return badge(verdict, VERDICT_TONES[verdict]);
}

function problemList(problems: readonly Problem[]): Html | undefined {
  if (problems.length === 0) return undefined;
  const items = problems.map((each) => {
    const details = each.details?.map((line) => html`<span class="detail">${line}</span>`);
    const fix = each.fix && html`<span class="detail">${renderFix(each.fix, each.command)}</span>`;
    return html`<li>${each.text}${details}${fix}</li>`;
  });
  return html`<ul class="notice plain">${items}</ul>`;
}

function cellsOf(member: MemberStatus): readonly Cell[] {
  const { lagEvents, clockSkewSecs: skew, digest } = member;
  return [
    capitalized(lastSyncText(member)),
    lagEvents === null ? '–' : number(lagEvents.there),
    lagEvents === null ? '–' : number(lagEvents.here),
    skew === null ? '–' : capitalized(skewText(skew)),
    DIGESTS[member.syncOverdue && digest === 'equal' ? 'unknown' : digest],
  ];
}

/**
 * A line shows the state of a link, and a circle that of a node, so a peer that syncs has a solid line
 * whatever else is wrong with it. Dashes, marks and labels repeat every color. This node comes first.
 */
function clusterMap([self, ...peers]: readonly NodeState[]): Html | undefined {
  if (self === undefined || peers.length === 0 || peers.length > MAX_PEERS) return undefined;
  const isFlat = peers.length <= 2;
  const centerY = isFlat ? CENTER.flatY : CENTER.y;
  // Two nodes share the width, or their labels would touch on a phone.
  const centerX = peers.length === 1 ? 75 : CENTER.x;
  const radiusX = peers.length === 1 ? 50 : RADIUS.x;
  const placed = peers.map((peer, at) => {
    // The first is on the left, so that up to three nodes are in a line.
    const angle = Math.PI + (2 * Math.PI * at) / peers.length;
    const x = Math.round(centerX + radiusX * Math.cos(angle));
    return { peer, x, y: Math.round(centerY + RADIUS.y * Math.sin(angle)) };
  });
  return html`<div class="card"><svg class="map${isFlat ? ' flat' : ''}" role="img" aria-label="This node and its peers. The table has the same information.">
${placed.map(({ peer, x, y }) => html`<line class="link ${linkOf(peer)}" x1="${centerX}%" y1="${centerY}" x2="${x}%" y2="${y}"/>`)}
${placed.map(({ peer, x, y }) => nodeAt(peer, x, y, peer.tone, markOf(peer)))}
${nodeAt({ ...self, text: 'this node' }, centerX, centerY, 'self')}
</svg></div>`;
}

function linkOf({ member }: NodeState): 'up' | 'doubtful' | 'down' {
  if (member?.blocked) return 'doubtful';
  if (member?.reachable !== true) return 'down';
  return member.syncOverdue ? 'doubtful' : 'up';
}

function markOf(peer: NodeState): string | undefined {
  if (peer.tone === 'good') return undefined;
  return linkOf(peer) === 'down' ? '×' : '!';
}

function nodeAt(
  { name, url, text }: NodeState,
  x: number,
  y: number,
  variant: string,
  mark?: string,
): Html {
  return html`<g><title>${url}: ${text}</title><circle class="node ${variant}" cx="${x}%" cy="${y}" r="10"/>
${mark && html`<text class="mark" x="${x}%" y="${y + 5}">${mark}</text>`}
<text class="name" x="${x}%" y="${y + 28}">${elide(name, NAME_WIDTH)}</text>
<text x="${x}%" y="${y + 44}">${text}</text></g>`;
}
