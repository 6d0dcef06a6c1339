// The audit log page. Invariant: events are escaped, and wrap between fields, not inside them.

import type { NodeNames } from '../../../core/gossip/contract.ts';
import type { Page } from '../../api/find.ts';
import { type Choice, filterForm, renderCommand } from '../../console/controls.ts';
import { heading, type Viewer } from '../../console/frame.ts';
import { type Html, html } from '../../console/html.ts';
import { type ConsolePage, consolePage } from '../../console/page.ts';
import { UI } from '../../console/paths.ts';
import { type Column, hrefWith, renderResults, renderTabs } from '../../console/tables.ts';
import { withNodeNames, writerName } from './node-names.ts';
import type { EventType } from './parameters.ts';
import type { AuditLine } from './queries.ts';
import {
  actorOf,
  type Event,
  eventType,
  newestFirst,
  otherFields,
  sentenceParts,
  valueText,
} from './sentences.ts';

export const AUDIT_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/audit',
    title: 'Audit log',
    section: 'Security',
    routes: ['/admin/audit', '/admin/gossip/status'],
    hasFilters: true,
    query: (query) => {
      const chain = currentTab(query);
      const params = new URLSearchParams(query);
      params.set('chain', chain === 'all' ? '' : chain);
      return params;
    },
    render: auditPage,
  }),
];

const COLUMNS: readonly Column[] = [['Event', 'wrap'], 'Time (UTC)', 'Node'];
const TABS: readonly Choice[] = [
  ['operators', 'Operators and nodes'],
  ['clients', 'Clients'],
  ['all', 'All'],
];
const TYPES: { readonly [type in EventType | '']: string } = {
  '': 'Any',
  certificate: 'Certificates',
  account: 'Accounts',
  denied: 'Denied clients',
  eab: 'EAB keys',
  operator: 'Operators',
  login: 'Logins',
  ca: 'CAs',
  node: 'Nodes',
};
const FILTERS = {
  chain: { title: 'Actors', type: 'hidden' },
  text: { title: 'Contains', example: 'Name, serial or agent' },
  actor: { title: 'Actor', example: 'Operator, account or IP' },
  type: { title: 'Type', choices: Object.entries(TYPES) },
  since: { title: 'Since', type: 'date' },
  until: { title: 'Before', type: 'date' },
} as const;
const LINKS: ReadonlyMap<string, string> = new Map([
  ['serial', '/certificates/'],
  ['account', '/accounts/'],
  ['order', '/orders/'],
  ['kid', '/keys?kid='],
  ['from', '/audit?actor='],
]);

/** The page opens with what operators did, but a search covers everything. */
function currentTab(query: URLSearchParams): string {
  const isSearch = ['text', 'actor', 'type'].some((name) => query.get(name));
  return query.get('chain') || (isSearch ? 'all' : 'operators');
}

function auditPage(found: Page<AuditLine>, viewer: Viewer, cluster?: { names?: NodeNames }): Html {
  const names = cluster?.names ?? {};
  const { query } = viewer;
  const sorted = { ...found, items: newestFirst(found.items) };
  const results = renderResults(sorted, viewer, 'events', COLUMNS, ({ node, event }) => [
    renderEvent(withNodeNames(event, names), viewer),
    html`<time datetime="${event.at}">${event.at.replace('T', ' ').slice(0, 19)}</time>`,
    html`<span title="${node}">${writerName(node, names)}</span>`,
  ]);
  const lead = html`Events from every node. To check that none was changed or removed, run: ${renderCommand('akamu audit verify')}`;
  return html`${heading('Audit log', { lead })}
${renderTabs(viewer, 'Actors', 'chain', TABS, currentTab(query))}
${filterForm(viewer, FILTERS, { node: 'Node ID' })}
${results}`;
}

/** A sentence, followed by the fields that it does not mention. */
function renderEvent(event: Event, viewer: Viewer): Html {
  const actor = actorOf(event);
  const parts = sentenceParts(event);
  const action = parts.map((part, index) =>
    index % 2 === 0 ? html`${part}` : renderValue(event, part),
  );
  const fields = { ...event, ...otherFields(event) };
  const rest = Object.keys(otherFields(event)).map(
    (name) => html`<span class="field">${name}: ${renderValue(fields, name)}</span> `,
  );
  return html`<div class="event"><a class="actor" href="${hrefWith(viewer, { actor })}">${actor}</a> ${action}<span class="detail">${rest}</span></div>`;
}

function renderValue(fields: Event, name: string): Html {
  const text = valueText(fields[name]);
  const link = LINKS.get(name);
  if (link && hasPage(fields, name))
    return html`<a href="${UI}${link}${encodeURIComponent(text)}">${text}</a>`;
  // A value that is too long for a line wraps after a comma or a space, but not at a hyphen.
  return html`${text.split(/(?<=[, ])/).map((word) => html`<span class="token">${word}</span>`)}`;
}

/**
 * An intermediate has no page. Manual certificates and Akamu's own have no real order or account,
 * and a device's has no real order.
 */
function hasPage(event: Event, name: string): boolean {
  if (name === 'serial') return eventType(event) === 'certificate';
  return event['account'] !== 'server' && !/^(?:manual$|est\/)/.test(String(event[name]));
}
