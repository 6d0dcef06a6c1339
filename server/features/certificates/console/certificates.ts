// The list of certificates, with its filters, total and CSV export.
// Invariant: the rows, the total and the export come from the same search.

import { shortSerial } from '../../../../core/lib/serial.ts';
import { type Choice, filterForm } from '../../../console/controls.ts';
import {
  badge,
  capitalized,
  day,
  mono,
  namesText,
  number,
  pluralize,
  relative,
} from '../../../console/format.ts';
import { heading, type Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { UI } from '../../../console/paths.ts';
import {
  type Cell,
  type Column,
  hrefWith,
  renderResults,
  renderTable,
} from '../../../console/tables.ts';
import type { CaList } from '../../ca/api/authorities.ts';
import type { CertificateList } from '../api/certificate-list.ts';
import { manualDialogs } from '../manual/dialogs.ts';
import { MAX_EXPORTED } from '../queries/certificate-export.ts';
import type { CertificateItem } from '../queries/certificates.ts';
import { matchesFirst } from '../queries/exact-name.ts';
import { shownNames } from '../queries/names.ts';
import { revocationText } from '../queries/recalled.ts';
import { CERTIFICATE_STATE_FILTERS, MISSED_DAYS, RECALL_PROGRESS } from '../queries/states.ts';
import { renderRequester } from './requester.ts';
import { hasFilter, searchDialogs } from './selection-dialogs.ts';

const STATES = anyOf(CERTIFICATE_STATE_FILTERS);
const PROGRESS = anyOf(RECALL_PROGRESS);
const RENEWALS: readonly Choice[] = [
  ['', 'Any'],
  ['overdue', 'Overdue'],
  ['missed', `Missed (last ${MISSED_DAYS} days)`],
];
const SOURCES: readonly Choice[] = [
  ['users', 'Clients and operators'],
  ['acme', 'ACME, EST and logins'],
  ['manual', 'Operators'],
  ['server', 'Akamu itself'],
  ['all', 'Anyone'],
];
/** Added by the page, and no filters. */
const OWN_PARAMETERS = ['total', 'suggest'];
const PAGING = ['after', 'limit', ...OWN_PARAMETERS];

/** The API query. It excludes Akamu's own certificates unless the search could be for one. */
export function certificateQuery(query: URLSearchParams): URLSearchParams {
  const params = new URLSearchParams(query);
  const isExact = ['serial', 'key', 'account', 'recall'].some((name) => query.get(name));
  if (!query.get('source')) params.set('source', isExact ? 'all' : 'users');
  // The form still sends it after its recall field was cleared.
  if (!query.get('recall')) params.delete('progress');
  params.delete('format');
  params.set('total', 'true');
  if (params.has('exactName')) params.set('suggest', 'true');
  return params;
}

export function certificatesPage(found: CertificateList, viewer: Viewer, caList?: CaList): Html {
  const cas = caList?.items ?? [];
  const query = certificateQuery(viewer.query);
  const results = renderResults(found, viewer, 'certificates', columns(sortOrder(viewer)), (item) =>
    rowOf(item, viewer),
  );
  const search = new URLSearchParams([...query].filter(([name]) => !PAGING.includes(name)));
  const isSelectable = hasFilter(search) && found.items.length > 0;
  const forMatches = html`${exportLink(search)} ${isSelectable ? searchDialogs(viewer, search) : undefined}`;
  const actions = html`${viewer.invalid ? undefined : forMatches} ${manualDialogs(cas, viewer)}`;
  return html`${heading('Certificates', { actions })}
${filters(viewer, query)}
${totalOf(found)}${suggestions(found, viewer)}${macAddressHint(found, query)}
${results}`;
}

export function certificateTable(items: readonly CertificateItem[], viewer: Viewer): Html {
  return renderTable(
    columns(),
    items.map((item) => rowOf(item, viewer)),
  );
}

function rowOf(item: CertificateItem, viewer: Viewer): readonly Cell[] {
  const { query, nowMs } = viewer;
  const { serial, issuedMs, notAfterMs, recall } = item;
  const names = matchesFirst(shownNames(item), query.get('exactName') ?? query.get('name'));
  const isPartial = item.matchedName === null && query.get('name')?.includes('*') === false;
  const matchNote = isPartial ? html` <span class="detail status">partial match</span>` : undefined;
  const recallNote = recall && html` <span class="detail status">${revocationText(recall)}</span>`;
  return [
    html`<a href="${UI}/certificates/${encodeURIComponent(serial)}" title="${names.join(', ')}">${namesText(names) || serial}</a>`,
    html`${statusBadge(item)}${matchNote}${recallNote}`,
    mono(shortSerial(serial)),
    day(issuedMs),
    html`${day(notAfterMs)} ${relative(notAfterMs, nowMs)}`,
    renderRequester(item, viewer),
  ];
}

export function statusBadge({ state, renewed, coverageGap, recall }: CertificateItem): Html {
  const status = coverageGap === undefined ? badge(state) : badge('may be revoked', 'warn');
  const isRenewed = (state === 'valid' || state === 'untrusted') && renewed;
  const note = isRenewed ? html` <span class="note">renewed</span>` : undefined;
  return html`${status}${recall && html` ${badge('recalled', 'warn')}`}${note}`;
}

/** The search index is sorted by expiry alone. */
function sortOrder(viewer: Viewer) {
  const isAscending = viewer.query.get('soonest') === 'true';
  return { isAscending, reverseHref: hrefWith(viewer, { soonest: isAscending ? null : 'true' }) };
}

function columns(order?: ReturnType<typeof sortOrder>): readonly Column[] {
  const expiry: Column = order ? ['Expires', 'fit', order] : 'Expires';
  return [['Names', 'wrap'], 'Status', 'Serial', 'Issued', expiry, ['Requested by', 'wrap']];
}

function totalOf({ items, total }: CertificateList): Html | undefined {
  if (total === undefined || (total.count === 0 && !total.isCapped)) return undefined;
  const all = `${total.isCapped ? 'At least ' : ''}${pluralize(total.count, 'certificate')}`;
  const shown = items.length < total.count ? ` · ${number(items.length)} on this page` : '';
  const cap = ` · Counting stopped early. An export holds at most ${number(MAX_EXPORTED)}.`;
  return html`<p class="total"><b>${all}</b>${shown}${total.isCapped ? cap : undefined}</p>`;
}

function suggestions({ similarNames = [] }: CertificateList, viewer: Viewer): Html | undefined {
  if (similarNames.length === 0) return undefined;
  const links = similarNames.map((exactName, index) => {
    return html`${index > 0 ? ' · ' : ''}<a href="${hrefWith(viewer, { exactName })}">${exactName}</a>`;
  });
  return html`<p class="note">Similar names: ${links}</p>`;
}

/** The search field takes a MAC address for a serial number, or for a name if it starts with 00. */
function macAddressHint({ items }: CertificateList, query: URLSearchParams): Html | undefined {
  if (query.has('serial') && items.length > 0) return undefined;
  const digits =
    query.get('serial') ?? query.get('name')?.replace(/[\s:]/g, '').toLowerCase() ?? '';
  if (!/^[0-9a-f]{12}$/.test(digits)) return undefined;
  const pattern = digits.replace(/../g, '*$&');
  return html`<p class="note">If that is a MAC address, <a href="${UI}/certificates?name=${pattern}">search for it as a name in any notation</a>.</p>`;
}

function exportLink(query: URLSearchParams): Html {
  const search = new URLSearchParams([...query, ['format', 'csv']]);
  return html`<a class="button" href="/admin/certs?${search.toString()}">Export CSV</a>`;
}

export function anyOf(states: readonly string[]): readonly Choice[] {
  return [['', 'Any'], ...states.map((state) => [state, capitalized(state)] as const)];
}

function filters(viewer: Viewer, sent: URLSearchParams): Html {
  const query = new URLSearchParams([...sent].filter(([name]) => !OWN_PARAMETERS.includes(name)));
  return filterForm(
    { ...viewer, query },
    {
      name: { title: 'Name', example: '*.example.com' },
      state: { title: 'Status', choices: STATES },
      exactName: { title: 'Exact name' },
      address: { title: 'Client address', example: '10.0.0.7' },
      ...(query.has('recall') && { progress: { title: 'Progress', choices: PROGRESS } }),
      renewal: { title: 'Renewal', choices: RENEWALS },
      source: { title: 'Requested by', choices: SOURCES },
      endsAfter: { title: 'Expires from', type: 'date' },
      endsBefore: { title: 'Expires before', type: 'date' },
      soonest: { title: 'Soonest first', type: 'hidden' },
      notRenewed: { title: 'Not renewed', type: 'checkbox' },
    },
    {
      serial: 'Serial',
      account: 'Account ID',
      key: 'Public key hash',
      userAgent: 'User agent',
      ca: 'CA',
      issuedAfter: 'Issued from',
      issuedBefore: 'Issued before',
      group: 'Group',
      recall: 'Recall',
    },
  );
}
