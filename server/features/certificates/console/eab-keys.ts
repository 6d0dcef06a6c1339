// The list of EAB keys, with the dialogs that create and revoke them.
// Invariant: no page contains an HMAC key; only the response to its creation does.

import type { Page } from '../../../api/find.ts';
import { filterForm, renderDialog } from '../../../console/controls.ts';
import { badge, day, pluralize, type Tone } from '../../../console/format.ts';
import { heading, may, type Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { UI } from '../../../console/paths.ts';
import { type Column, renderResults } from '../../../console/tables.ts';
import type { BindingItem } from '../queries/eab-keys.ts';

const COLUMNS: readonly Column[] = [
  ['Key ID', 'wrap'],
  'Status',
  ['Use', 'wrap'],
  'Grants',
  'Profile',
  'Created',
  'Created by',
  ['', 'end'],
];

const STATES: ReadonlyMap<string, readonly [tone: Tone, meaning: string]> = new Map([
  ['free', ['good', 'Can create one account']],
  ['shared', ['good', 'Can create any number of accounts']],
  ['used', ['plain', 'Has created its account']],
  [
    'disabled',
    [
      'warn',
      'Cannot create accounts: it was removed from a config file, or the nodes disagree on it',
    ],
  ],
  ['revoked', ['bad', 'Can never create accounts again']],
]);

export function keysPage(found: Page<BindingItem>, viewer: Viewer): Html {
  const canRevoke = may(viewer, 'POST /admin/eab/{kid}/revoke');
  const results = renderResults(found, viewer, 'EAB keys', COLUMNS, (item) => {
    const { kid, state, account, accounts, grants, profile, createdMs, createdBy } = item;
    const [tone, meaning] = STATES.get(state) ?? ['plain', ''];
    const use =
      account === null
        ? html`<span class="note">${meaning}</span>`
        : html`<span class="note">Created account</span> <a class="mono token" href="${UI}/accounts/${encodeURIComponent(account)}">${account}</a>`;
    const all = html`<div><a href="${UI}/accounts?eabKey=${encodeURIComponent(kid)}">${pluralize(accounts, 'account')}</a></div>`;
    const logged = encodeURIComponent(`"kid":${JSON.stringify(kid)}`);
    return [
      html`<span class="mono" title="${kid}">${kid}</span>`,
      badge(state, tone),
      html`${use}${accounts > (account === null ? 0 : 1) ? all : undefined}`,
      grants.length === 0 ? '' : grantList(grants, state === 'revoked'),
      profile ?? '',
      createdMs === null ? '' : day(createdMs),
      html`<a href="${UI}/audit?chain=operators&amp;type=eab&amp;text=${logged}">${createdBy ?? 'See audit log'}</a>`,
      canRevoke && state !== 'revoked' ? revocation(kid) : '',
    ];
  });
  return html`${heading('EAB keys', {
    lead: 'When the CA requires external account binding (EAB), a client needs one of these keys to create an account.',
    actions: may(viewer, 'POST /admin/eab') ? creation() : undefined,
  })}
${filterForm(viewer, { kid: { title: 'Key ID' } })}
${results}`;
}

function grantList(grants: readonly string[], hasEnded: boolean): Html {
  const lines = grants.map((grant) => html`<div>${hasEnded ? html`<s>${grant}</s>` : grant}</div>`);
  return html`<div>${lines}</div>`;
}

function creation(): Html {
  const grants = html`<input name="grants:texts" placeholder="Optional: *.lab.example.com, 10.0.0.0/24" autocomplete="off" spellcheck="false">`;
  return renderDialog({
    id: 'create',
    kind: 'primary',
    button: 'Create key',
    title: 'Create an EAB key',
    text: 'The key works on every node. Its HMAC key is shown only once.',
    call: 'POST /admin/eab',
    fields: html`<label>Key ID <input name="kid" maxlength="200" pattern="[!-~]+" placeholder="Random if left empty" autocomplete="off"></label>
<label>Names granted without a challenge ${grants}</label>
<label>Imposed profile <input name="profile" maxlength="64" placeholder="Optional" autocomplete="off" spellcheck="false"></label>
<label><input type="checkbox" name="shared:flag" value="true"> Shared: any number of accounts can use this key</label>`,
  });
}

function revocation(kid: string): Html {
  return renderDialog({
    id: `revoke-${encodeURIComponent(kid)}`,
    kind: 'destructive',
    button: 'Revoke',
    title: `Revoke the EAB key ${kid}?`,
    text:
      'Clients can no longer create accounts with it. Existing accounts keep working, but lose ' +
      'its granted names, so devices that enrolled with it can no longer renew. You cannot undo ' +
      'this.',
    call: `POST /admin/eab/${encodeURIComponent(kid)}/revoke`,
  });
}
