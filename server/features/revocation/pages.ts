// The list of recalls with their progress. Never here: starting one (selection-pages.ts).

import { renderDialog } from '../../console/controls.ts';
import { badge, dateTime, day, mono, number } from '../../console/format.ts';
import { heading, may, type Viewer } from '../../console/frame.ts';
import { type Html, html } from '../../console/html.ts';
import { type ConsolePage, consolePage } from '../../console/page.ts';
import { UI } from '../../console/paths.ts';
import { type Column, empty, renderTable } from '../../console/tables.ts';
import type { RecallProgress } from '../certificates/queries/states.ts';
import type { RecallItem } from './queries.ts';

export const RECALL_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/recalls',
    title: 'Recalls',
    section: 'Issuance',
    routes: ['/admin/recalls'],
    render: recallsPage,
  }),
];

const REFRESH_SECS = 5;
const COLUMNS: readonly Column[] = [
  ['Recall', 'wrap'],
  'Status',
  'Progress',
  ['Replaced', 'end'],
  ['Revoked', 'end'],
  'Revocation',
  ['', 'end'],
];

function recallsPage({ items }: { readonly items: readonly RecallItem[] }, viewer: Viewer): Html {
  const rows = items.map((item) => {
    const { id, atMs, total, waiting, replaced, revoked, valid, isOver } = item;
    const canEnd = !isOver && valid !== 0 && may(viewer, 'POST /admin/recalls/{recall}/end');
    const progress = html`<progress max="${Math.max(1, total)}" value="${total - waiting}"></progress>
<span class="detail">${countLink(id, waiting, 'waiting')} of ${countLink(id, total)} waiting</span>`;
    return [
      html`${mono(id)} <span class="detail">Started ${day(atMs)}</span>`,
      statusOf(item),
      isOver ? html`${countLink(id, total)} recalled` : progress,
      countLink(id, replaced, 'replaced'),
      countLink(id, revoked, 'revoked'),
      scheduleOf(item) ?? 'None pending',
      canEnd ? ending(id) : '',
    ];
  });
  const about =
    'A recall asks ACME clients to renew certificates now, and can revoke the old ones later. It cannot notify EST devices, workloads or people.';
  const lead = html`${about} To start one, <a href="${UI}/certificates">search for the certificates</a>.`;
  return html`${heading('Recalls', { lead })}
<div id="live" data-live="${REFRESH_SECS}">
${rows.length === 0 ? empty('No recalls.') : renderTable(COLUMNS, rows)}
</div>`;
}

function countLink(recall: string, count: number, progress?: RecallProgress): Html {
  if (count === 0) return html`0`;
  const query = new URLSearchParams({ recall, ...(progress && { progress }) });
  return html`<a href="${UI}/certificates?${query.toString()}" title="List ${progress ?? 'all'} certificates">${number(count)}</a>`;
}

function statusOf(item: RecallItem): Html {
  if (item.isOver) return badge(item.isEnding ? 'ending' : 'ended');
  if (item.waiting > 0) return badge('in progress', 'warn');
  return scheduleOf(item) ? badge('revocation pending', 'warn') : badge('complete', 'good');
}

/** When the valid certificates will be revoked, if they will. */
function scheduleOf({ isOver, valid, revokeMs, revokesReplaced }: RecallItem): Html | undefined {
  if (isOver || valid === 0) return undefined;
  const deadline = revokeMs === undefined ? undefined : dateTime(revokeMs);
  if (!revokesReplaced) return deadline;
  return html`An hour after replacement${deadline && html` <span class="detail">or by ${deadline}</span>`}`;
}

function ending(id: string): Html {
  return renderDialog({
    id: `end-${id}`,
    kind: 'destructive',
    button: 'End',
    confirm: 'End recall',
    title: `End the recall ${id}?`,
    text: 'Clients are no longer asked to renew early. Certificates that have not been revoked yet stay valid.',
    call: `POST /admin/recalls/${encodeURIComponent(id)}/end`,
  });
}
