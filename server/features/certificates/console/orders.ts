// The list of recent orders, and the page of one.
// Invariant: the reason for a failure comes first. It can quote the validated host, and stays text.

import type { Page } from '../../../api/find.ts';
import { copyable, filterForm } from '../../../console/controls.ts';
import { badge, capitalized, dateTime, namesText } from '../../../console/format.ts';
import { heading, type Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { UI } from '../../../console/paths.ts';
import {
  type Cell,
  type Column,
  renderDetails,
  renderResults,
  renderTable,
  renderTabs,
} from '../../../console/tables.ts';
import { matchesFirst } from '../queries/exact-name.ts';
import type { AuthorizationItem, OrderDetails, OrderItem } from '../queries/orders.ts';
import type { OrderFailure } from '../queries/problems.ts';
import { ORDER_STATES } from '../queries/states.ts';
import { clientRows, renderRequester } from './requester.ts';

type Reason = Pick<OrderFailure, 'words' | 'detail'>;

const ALL: readonly Column[] = [['Names', 'wrap'], 'Status', ['Requested by', 'wrap'], 'Created'];
const FAILED: readonly Column[] = [
  ['Reason', 'wrap'],
  ['Names', 'wrap'],
  ['Requested by', 'wrap'],
  'Created',
];
const FILTERS = {
  state: { title: 'Status', type: 'hidden' },
  name: { title: 'Name', example: 'www.example.com' },
  exactName: { title: 'Exact name' },
  address: { title: 'Client address', example: '10.0.0.7' },
  userAgent: { title: 'User agent', example: 'certbot' },
} as const;

/** The list has two lines for a detail, and this URL would fill them before the cause begins. */
const CHALLENGE_URL = /^http:\/\/[^\s/]+\/\.well-known\/acme-challenge\/[\w-]+:? /;

export function ordersPage(found: Page<OrderItem>, viewer: Viewer): Html {
  const { query, nowMs } = viewer;
  const state = query.get('state') ?? '';
  const isFailed = state === 'invalid';
  const results = renderResults(
    found,
    viewer,
    'orders',
    isFailed ? FAILED : ALL,
    (order): Cell[] => {
      const href = `${UI}/orders/${encodeURIComponent(order.id)}`;
      const sorted = matchesFirst(order.names, query.get('exactName') ?? query.get('name'));
      const names = html`<a href="${href}" title="${sorted.join(', ')}">${namesText(sorted)}</a>`;
      const reason = reasonOf(order, nowMs);
      const rest = [renderRequester(order, viewer), dateTime(order.createdMs)];
      if (isFailed)
        return [
          reason && reasonText(reason, reason.detail.replace(CHALLENGE_URL, '')),
          names,
          ...rest,
        ];
      const why =
        reason && html` <span title="${reason.detail}">${capitalized(reason.words)}</span>`;
      return [names, html`${statusBadge(order)}${why}`, ...rest];
    },
  );
  const text = (query.get('name') || query.get('exactName') || '').replaceAll('*', ' ').trim();
  const denied = `${UI}/audit?${new URLSearchParams({ type: 'denied', text })}`;
  return html`${heading('Orders', { lead: 'Recent certificate requests. An order is deleted one day after it expires.' })}
${tabs(viewer, state)}
${filterForm(viewer, FILTERS, { account: 'Account ID' })}
${results}
<p class="note">A request that is denied creates no order. <a href="${denied}">View denied requests</a></p>`;
}

export function orderPage(order: OrderDetails, viewer: Viewer): Html {
  const { id, names, createdMs, expiresMs, certificate, profile } = order;
  const reason = reasonOf(order, viewer.nowMs);
  return html`${heading(`Order for ${namesText(names, 1)}`, { parent: ['/orders', 'Orders'] })}
${reason && html`<p class="notice">${reasonText(reason)}</p>`}
${renderDetails([
  ['Status', statusBadge(order)],
  ['Error type', order.failure?.type],
  ['Names', names.join(', ')],
  ['Requested by', renderRequester(order, viewer)],
  ...clientRows(order, '/orders'),
  ['Created', dateTime(createdMs)],
  ['Order expires', dateTime(expiresMs)],
  [
    'Certificate',
    certificate &&
      html`<a class="mono" href="${UI}/certificates/${encodeURIComponent(certificate)}">${certificate}</a>`,
  ],
  ['Profile', profile],
  ['Order ID', copyable(id, 'order ID')],
])}
<h2>Authorizations</h2>
${renderTable([['Name', 'wrap'], 'Status', 'Challenge', ['Error', 'wrap']], order.authorizations.map(authorizationRow))}`;
}

function tabs(viewer: Viewer, current: string): Html {
  const others = ORDER_STATES.filter((state) => state !== 'invalid');
  const choices = ['', 'invalid', ...others].map((state) => {
    return [state, state === 'invalid' ? 'Failed (invalid)' : capitalized(state || 'all')] as const;
  });
  return renderTabs(viewer, 'Status', 'state', choices, current);
}

function statusBadge({ state, failure }: OrderItem): Html {
  return badge(state, state === 'ready' && failure ? 'warn' : undefined);
}

/** An order can also become invalid without an error being recorded. */
function reasonOf({ state, failure, expiresMs }: OrderItem, nowMs: number): Reason | undefined {
  if (failure !== null || state !== 'invalid') return failure ?? undefined;
  return expiresMs <= nowMs
    ? { words: 'order expired', detail: 'No certificate was issued before it expired.' }
    : { words: 'authorization not valid', detail: 'An authorization expired or was deactivated.' };
}

function reasonText({ words, detail }: Reason, shown: string = detail): Html {
  return html`<b>${capitalized(words)}</b> <span class="detail" title="${detail}">${shown}</span>`;
}

function authorizationRow({ name, state, challenges, failure }: AuthorizationItem): Cell[] {
  const tried = Object.entries(challenges).filter(([, each]) => each !== 'pending');
  const text = tried.map(([type, each]) => (each === state ? type : `${type} (${each})`));
  return [
    name,
    badge(state),
    text.join(', ') || 'None attempted',
    failure ? reasonText(failure) : '',
  ];
}
