// The settings page: the shared settings, read-only, with the changed ones first.

import { formatOffset } from '../../../core/lib/time.ts';
import type { SharedValue } from '../../config/effective.ts';
import { renderCommand } from '../../console/controls.ts';
import { mono } from '../../console/format.ts';
import { heading } from '../../console/frame.ts';
import { type Html, html } from '../../console/html.ts';
import { type ConsolePage, consolePage } from '../../console/page.ts';
import { empty } from '../../console/tables.ts';

export const SETTINGS_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/settings',
    title: 'Settings',
    section: 'Infrastructure',
    routes: ['/admin/config'],
    render: settingsPage,
  }),
];

/** By section. The first match applies, and `$1` is the name that the operator chose. */
const TITLES: readonly (readonly [section: RegExp, title: string])[] = [
  [/^$/, 'Public address'],
  [/^ca\.(.+)$/, 'Certificate authority “$1”'],
  [/^server$/, 'ACME and validation'],
  [/^tls\.client_auth$/, 'Client certificates'],
  [/^gossip$/, 'Replication'],
  [/^mtc$/, 'Issuance log'],
  [/^profiles\.providers\.[^.]+\.profiles\.(.+)\.subject$/, 'Subject in profile “$1”'],
  [/^profiles\.providers\.[^.]+\.profiles\.(.+)$/, 'Profile “$1”'],
  [/^profiles\.providers\.(.+)$/, 'Profile provider “$1”'],
  [/^policy$/, 'Name policy and rate limits'],
  [/^policy\.bindings\.(.+)$/, 'Policy for EAB key “$1”'],
  [/^policy\.accounts\.(.+)$/, 'Policy for account “$1”'],
  [/^attestation$/, 'Device attestation'],
  [/^email_challenge$/, 'Email certificates'],
  [/^notices$/, 'Notifications'],
  [/^oidc$/, 'Single sign-on'],
  [/^oidc\.roles$/, 'Roles for single sign-on'],
  [/^tokens\.(.+)$/, 'Tokens or logins for profile “$1”'],
];

export function settingsPage({ shared }: { readonly shared: readonly SharedValue[] }): Html {
  const changed = shared.filter(({ isDefault }) => !isDefault);
  const unchanged = shared.filter(({ isDefault }) => isDefault);
  const fix = html`To change one, edit the config file on every node and run: ${renderCommand('akamu reload')}`;
  return html`${heading('Settings', { lead: html`The shared settings in effect on this node, without secrets. ${fix}` })}
<h2>Changed from the defaults</h2>
${changed.length === 0 ? empty('Every shared setting has its default value.') : renderSections(changed, true)}
<h2>Defaults</h2>
${renderSections(unchanged, false)}`;
}

function renderSections(values: readonly SharedValue[], isOpen: boolean): Html {
  const sections = Map.groupBy(values, ({ section }) => section);
  const rowOf = (each: SharedValue) =>
    html`<dt>${mono(each.key)}<span class="detail">${each.description}</span></dt><dd>${renderValue(each)}</dd>`;
  return html`<div class="choices settings">${[...sections].map(([name, rows]) => {
    const summary = html`<summary>${titleOf(name)} <span class="note mono">${name}</span></summary>`;
    return html`<details${isOpen ? html` open` : undefined}>${summary}<dl class="facts">${rows.map(rowOf)}</dl></details>`;
  })}</div>`;
}

function titleOf(section: string): string {
  const entry = TITLES.find(([pattern]) => pattern.test(section));
  return entry ? section.replace(...entry) : section;
}

function renderValue({ key, values }: SharedValue): Html {
  if (values.length === 0) return html`<span class="note">not set</span>`;
  const secs = key.endsWith('_secs') ? Number(values[0]) : 0;
  return html`${values.join(', ')}${secs >= 120 ? html` <span class="note">(${formatOffset(secs * 1000)})</span>` : undefined}`;
}
