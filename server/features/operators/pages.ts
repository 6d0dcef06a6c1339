// The list of operators, with the dialogs that add, change and disable them.
// Invariant: no page contains a token; only the response to its creation does.

import { ROLES } from '../../../core/lib/role.ts';
import type { Infer } from '../../api/schema.ts';
import { renderDialog, renderSelect } from '../../console/controls.ts';
import { badge, capitalized, dateTime, day, roleName } from '../../console/format.ts';
import { heading, type Viewer } from '../../console/frame.ts';
import { type Html, html } from '../../console/html.ts';
import { type ConsolePage, consolePage } from '../../console/page.ts';
import { type Column, empty, renderTable } from '../../console/tables.ts';
import { loginMethods, loginStatus, roleReasons, ssoIdentity } from './login-methods.ts';
import type { OPERATORS, Operator } from './schemas.ts';

export const OPERATOR_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/operators',
    title: 'Operators',
    section: 'Security',
    routes: ['/admin/operators'],
    render: operatorsPage,
  }),
];

const COLUMNS: readonly Column[] = [
  ['Name and login', 'wrap'],
  'Status',
  'Role',
  'CAs',
  'Created',
  ['Created by', 'wrap'],
  ['', 'end'],
];

const PEOPLE_COLUMNS: readonly Column[] = [
  ['Name and identity', 'wrap'],
  'Status',
  'Role',
  'Last login',
  'Created',
  ['', 'end'],
];

const ROLE_NOTE = html`<p class="note"><b>Auditor</b> views certificates, accounts and logs.
<br><b>CA RA</b> also issues and revokes certificates, and creates EAB keys.
<br><b>CA operations</b> also recalls certificates, revokes EAB keys and views settings.
<br><b>Administrator</b> also manages operators, accounts, CAs and nodes.</p>`;

function operatorsPage({ operators }: Infer<typeof OPERATORS>, { nowMs }: Viewer): Html {
  const people = operators.filter(({ ssoIssuer }) => ssoIssuer !== undefined);
  const others = operators.filter(({ ssoIssuer }) => ssoIssuer === undefined);
  const rows = others.map((operator) => [
    html`${operator.name}${details(loginMethods(operator, nowMs))}`,
    statusBadge(operator, nowMs),
    capitalized(roleName(operator.role)),
    operator.cas?.join(', ') ?? 'All',
    operator.createdMs === null ? '' : day(operator.createdMs),
    operator.createdBy ?? '',
    operator.status === 'active' ? actionsOn(operator) : deletion(operator),
  ]);
  const actions = renderDialog({
    id: 'create',
    kind: 'primary',
    button: 'Add operator',
    title: 'Add an operator',
    text: 'Their token is shown only once. Send it to them over a secure channel.',
    call: 'POST /admin/operators',
    fields: html`<label>Name <input name="name" required maxlength="64" autocomplete="off"></label>
${rightsFields('auditor', null)}
${daysField('Never, if left empty')}`,
  });
  return html`${heading('Operators', { lead: 'People and programs that can use the web console and the admin API.', actions })}
${operators.length === 0 ? empty('No operators yet.') : undefined}
${others.length > 0 ? renderTable(COLUMNS, rows) : undefined}
${people.length > 0 ? peopleTable(people, nowMs) : undefined}`;
}

function peopleTable(people: readonly Operator[], nowMs: number): Html {
  const rows = people.map((person) => [
    html`${person.name}${details(ssoIdentity(person))}`,
    statusBadge(person, nowMs),
    html`${capitalized(roleName(person.role))}${details(roleReasons(person))}`,
    person.lastLogin ? dateTime(person.lastLogin.atMs) : '',
    person.createdMs === null ? '' : day(person.createdMs),
    person.status === 'active' ? actionsOn(person) : '',
  ]);
  return html`<h2>Single sign-on</h2>
${renderTable(PEOPLE_COLUMNS, rows)}`;
}

function details(lines: readonly string[]): Html {
  return html`${lines.map((line) => html`<span class="detail">${capitalized(line)}</span>`)}`;
}

function statusBadge(operator: Operator, nowMs: number): Html {
  const status = loginStatus(operator, nowMs);
  return status === operator.status ? badge(status) : badge(status, 'warn');
}

function actionsOn({ id, name, role, cas, ssoIssuer }: Operator): Html {
  const disable = renderDialog({
    id: `disable-${id}`,
    kind: 'destructive',
    button: 'Disable',
    title: `Disable ${name} permanently?`,
    text: 'Their sessions end, and they can no longer log in on any node. You cannot undo this.',
    call: `POST /admin/operators/${encodeURIComponent(id)}/disable`,
  });
  if (ssoIssuer !== undefined) return html`<div class="acts">${disable}</div>`;
  return html`<div class="acts">${renderDialog({
    id: `role-${id}`,
    kind: 'plain',
    button: 'Edit role',
    confirm: 'Save',
    title: `Edit the role of ${name}`,
    text: 'The change also applies to their open sessions.',
    call: `PUT /admin/operators/${encodeURIComponent(id)}`,
    fields: rightsFields(role, cas),
  })} ${renderDialog({
    id: `token-${id}`,
    kind: 'destructive',
    button: 'Replace token',
    title: `New token for ${name}`,
    text: 'The old token stops working, and all of their sessions end.',
    call: `POST /admin/operators/${encodeURIComponent(id)}/token`,
    fields: daysField('As before; 0 for never'),
  })} ${disable}</div>`;
}

function deletion({ id, name }: Operator): Html {
  return html`<div class="acts">${renderDialog({
    id: `delete-${id}`,
    kind: 'destructive',
    button: 'Delete',
    title: `Delete ${name}?`,
    text: 'You can then reuse the name. Their entries stay in the audit log.',
    call: `DELETE /admin/operators/${encodeURIComponent(id)}`,
  })}</div>`;
}

/** An emptied field is not sent, so the hidden one before it then lifts the limit. */
function rightsFields(role: string, cas: readonly string[] | null): Html {
  const choices = ROLES.map((value) => [value, capitalized(roleName(value))] as const);
  return html`<label>Role ${renderSelect('role', choices, role)}</label>
${ROLE_NOTE}
${cas === null ? undefined : html`<input type="hidden" name="cas:texts" value="*">`}
<label>Limit to these CAs <input name="cas:texts" value="${cas?.join(', ')}" placeholder="CA IDs; no limit if left empty" autocomplete="off">
<span class="note">Only the Auditor and CA RA roles can be limited. A CA RA can still issue and revoke certificates with these CAs.</span></label>`;
}

function daysField(placeholder: string): Html {
  return html`<label>Days until the token expires <input type="number" name="days:integer" min="0" placeholder="${placeholder}"></label>`;
}
