// The ACME account list and detail pages. Invariant: client-supplied contacts are escaped.

import type { Page } from '../../../api/find.ts';
import { copyable, filterForm, renderDialog } from '../../../console/controls.ts';
import { badge, dateTime, day, mono, number } from '../../../console/format.ts';
import { heading, may, type Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { UI } from '../../../console/paths.ts';
import { type Column, renderDetails, renderResults } from '../../../console/tables.ts';
import type { AccountDetails, AccountItem } from '../queries/accounts.ts';
import { accountsIn } from '../queries/devices.ts';
import { contactText } from '../queries/requesters.ts';
import { ACCOUNT_STATES } from '../queries/states.ts';
import { anyOf } from './certificates.ts';
import { clientRows, eabKeyRow } from './requester.ts';
import { renderAccess } from './same-holder.ts';
import { holderDialog } from './selection-dialogs.ts';

const COLUMNS: readonly Column[] = [
  ['Contact', 'wrap'],
  'Status',
  ['EAB key', 'wrap'],
  'Account ID',
  'Created',
];

const FILTERS = {
  contact: { title: 'Contact or token subject', example: 'ops@example.com' },
  address: { title: 'Client address', example: '10.0.0.7' },
  userAgent: { title: 'User agent', example: 'certbot' },
  eabKey: { title: 'EAB key' },
  state: { title: 'Status', choices: anyOf(ACCOUNT_STATES) },
};

export function accountsPage(found: Page<AccountItem>, viewer: Viewer): Html {
  const results = renderResults(found, viewer, 'accounts', COLUMNS, (item) => [
    html`<a href="${UI}/accounts/${encodeURIComponent(item.id)}">${holderOf(item)}</a>`,
    badge(item.state),
    item.binding ?? '',
    mono(item.id),
    day(item.createdMs),
  ]);
  const lead =
    'Each ACME client creates an account before it orders certificates. Devices, workloads and people get one when they enroll.';
  return html`${heading('Accounts', { lead })}
${filterForm(viewer, FILTERS, { key: 'Key thumbprint' })}
${results}`;
}

function holderOf(account: AccountItem): string {
  const { workload, person, contact, enrollment, address, userAgent } = account;
  if (person) return `${contactText(contact) || person.subject} (person, ${person.profile})`;
  const program = userAgent?.split(' ', 1)[0];
  const client = [enrollment && 'EST device', address, program].filter(Boolean).join(' · ');
  return workload?.subject || contactText(contact) || client || 'No contact';
}

export function accountPage(account: AccountDetails, viewer: Viewer): Html {
  const { id, state, contact, createdMs, binding, enrollment, thumbprint, certificates } = account;
  const own = encodeURIComponent(id);
  const listUrl = `${UI}/certificates?account=${own}`;
  const canDeactivate =
    state === 'valid' && may(viewer, 'POST /admin/accounts/{account}/deactivate');
  const { person } = account;
  const ids = person && accountsIn(person.profiles, person);
  const actions = html`${holderDialog(viewer, id, ids)} ${canDeactivate ? deactivation(own, account) : undefined}`;
  return html`${heading(contactText(contact) || `Account ${id}`, { parent: ['/accounts', 'Accounts'], actions })}
${renderDetails([
  ['Status', badge(state)],
  ['Contact', contactText(contact)],
  ['Account ID', copyable(id, 'account ID')],
  ['Created', dateTime(createdMs)],
  ...clientRows(account, '/accounts'),
  ['Profile', (account.person ?? account.workload)?.profile],
  eabKeyRow(binding),
  ['Key thumbprint', enrollment ? null : copyable(thumbprint, 'key thumbprint')],
  [
    'Certificates',
    html`<a href="${listUrl}&amp;state=valid">${number(certificates)} valid</a> · <a href="${listUrl}">View all</a>`,
  ],
  [
    'Orders',
    enrollment ? null : html`<a href="${UI}/orders?account=${own}">View recent orders</a>`,
  ],
])}`;
}

function deactivation(encodedId: string, { device, workload, person }: AccountDetails): Html {
  const effect = renderAccess({
    ...(device && { device: { ...device, canRenew: false } }),
    ...(workload && { workload: { ...workload, isActive: false, canEnroll: false } }),
    ...(person && { person: { ...person, isActive: false, canEnroll: false } }),
  });
  return renderDialog({
    id: 'deactivate',
    kind: 'destructive',
    button: 'Deactivate',
    title: 'Deactivate this account?',
    text: html`The account can no longer order or renew certificates, but its existing ones stay valid. You cannot undo this.${effect}`,
    call: `POST /admin/accounts/${encodedId}/deactivate`,
  });
}
