// The issuance log: whether it is running, its latest checkpoint, its voters and cosigners, and the
// entry of a certificate. Invariant: a problem is stated in words. Never here: verifying the log
// (`akamu log verify` does).

import type { NodeNames } from '../../../core/gossip/contract.ts';
import { shortSerial } from '../../../core/lib/serial.ts';
import { filterForm, renderCommand } from '../../console/controls.ts';
import { badge, dateTime, day, mono, namesText, number } from '../../console/format.ts';
import { heading, type Viewer } from '../../console/frame.ts';
import { type Html, html } from '../../console/html.ts';
import { type ConsolePage, consolePage } from '../../console/page.ts';
import { UI } from '../../console/paths.ts';
import { empty, renderDetails, renderTable } from '../../console/tables.ts';
import type { LogStatus, NoLog } from './schemas.ts';

export const LOG_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/log',
    title: 'Issuance log',
    section: 'Security',
    isEnabled: ({ mtc }) => mtc.enabled,
    routes: ['/admin/log', '/admin/gossip/status'],
    hasFilters: true,
    render: logPage,
  }),
];

const REFRESH_SECS = 5;
const TITLE = 'Issuance log';

function logPage(status: LogStatus | NoLog, viewer: Viewer, cluster?: { names: NodeNames }): Html {
  if (!status.isOn && status.fault !== null) {
    return html`${heading(TITLE, { lead: 'The log is paused on this node, and resumes once the problem below is fixed. Certificates are still being issued.' })}
<p class="notice">${status.fault}</p>`;
  }
  if (!status.isOn) {
    const settings = html`<code>enabled = true</code> and <code>trust_anchor_id</code> in the <code>[mtc]</code> section`;
    return html`${heading(TITLE)}
${empty(html`The issuance log is off. To turn it on, set ${settings} of the config file. See <code>docs/topics/issuance-log.md</code>.`)}`;
  }
  return html`${heading(TITLE, { lead: html`An append-only record of every certificate issued. To check it, run: ${renderCommand('akamu log verify')}` })}
<div id="live" data-live="${REFRESH_SECS}">
${progressOf(status)}
<h2>Voting nodes</h2>
${votersOf(status, cluster?.names ?? {})}
<h2>Cosigners</h2>
${cosignersOf(status)}
</div>
<h2>Find an entry</h2>
${search(status, viewer)}`;
}

function progressOf({ size, waiting, isCounting, stopped, signed }: LogStatus): Html {
  const checkpoint =
    signed === null
      ? empty('No checkpoint has been signed yet.')
      : renderDetails([
          ['Entries', number(signed.size)],
          ['Signed by this node', signed.atMs === null ? null : dateTime(signed.atMs)],
          ['Root hash', mono(signed.hash)],
        ]);
  const headline = html`<b>The log is stalled. Certificates are still being issued.</b>`;
  return html`${stopped === null ? undefined : html`<p class="notice">${headline} <span class="detail">${stopped}</span></p>`}
<div class="tiles">
<div class="tile${stopped === null ? '' : ' alarm'}"><span>Status</span><b>${stopped === null ? 'Running' : 'Stalled'}</b></div>
<div class="tile"><span>Entries</span><b>${number(size)}</b></div>
<div class="tile"><span>Waiting to be logged</span><b>${isCounting ? 'At least ' : ''}${number(waiting)}</b></div>
</div>
<h2>Latest checkpoint</h2>
${checkpoint}`;
}

function votersOf({ voters }: LogStatus, names: NodeNames): Html {
  const rows = voters.map(({ node, url, votes, reason }) => [
    html`<span title="${node}">${names[node] ?? url ?? (votes ? 'This node' : node)}</span>`,
    html`${badge(votes ? 'yes' : 'no')} ${reason ?? ''}`,
  ]);
  return renderTable(['Node', ['Can vote', 'wrap']], rows);
}

function cosignersOf({ cosigners, signed }: LogStatus): Html {
  if (cosigners.length === 0) {
    return empty(
      html`No cosigners. A cosigner detects a log that shows different histories to different clients. Add one under <code>[[mtc.cosigners]]</code>.`,
    );
  }
  const rows = cosigners.map(({ url, size, reason }) => {
    const isLatest = signed !== null && size === signed.size;
    const entries = size === 0 ? 'None since this node started' : number(size);
    return [url, entries, html`${badge(isLatest ? 'yes' : 'no')} ${reason ?? ''}`];
  });
  return renderTable([['Cosigner', 'wrap'], 'Entries signed', ['Up to date', 'wrap']], rows);
}

function search({ certificates, isTruncated, signed }: LogStatus, viewer: Viewer): Html {
  const rows = certificates?.map(({ serial, names, notBeforeMs, place }) => [
    html`<a href="${UI}/certificates/${encodeURIComponent(serial)}">${namesText(names)}</a>`,
    place === null ? 'Waiting' : number(place),
    place === null ? '' : badge(place < (signed?.size ?? 0) ? 'yes' : 'no'),
    day(notBeforeMs),
    mono(shortSerial(serial)),
  ]);
  const columns = [['Names', 'wrap'], 'Index', 'In checkpoint', 'Valid from', 'Serial'] as const;
  return html`${filterForm(viewer, { find: { title: 'Name or serial number', example: 'www.example.com' } })}
${rows && (rows.length === 0 ? empty('No certificates found.') : renderTable(columns, rows))}
${isTruncated ? html`<p class="note">More certificates match than the ${rows?.length} shown. Search for a longer name or a serial number.</p>` : undefined}`;
}
