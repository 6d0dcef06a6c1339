// The settings page: profiles, name policy and the other shared settings, read-only.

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

const PROFILE_PREFIX = /^profiles\.providers\..+?\.profiles\./;

export function settingsPage({ shared = [] }: { readonly shared?: readonly SharedValue[] }): Html {
  const profiles = shared.filter(({ section }) => PROFILE_PREFIX.test(section));
  const policy = shared.filter(({ section }) => section.split('.')[0] === 'policy');
  const listed = new Set([...profiles, ...policy]);
  return html`${heading('Settings', { lead: html`The shared settings in effect on this node, without secrets. To change one, edit the config file on every node and run: ${renderCommand('akamu reload')}` })}
<h2>Profiles</h2>
${profiles.length === 0 ? empty(html`No profiles are configured. See <code>docs/guide/policy.md#profiles</code>.`) : renderSections(profiles, true)}
<h2>Name policy and rate limits</h2>
${renderSections(policy, true)}
<h2>Other shared settings</h2>
${renderSections(
  shared.filter((each) => !listed.has(each)),
  false,
)}`;
}

function renderSections(values: readonly SharedValue[], isOpen: boolean): Html {
  const sections = new Map<string, Html[]>();
  for (const each of values) {
    const row = html`<dt>${mono(each.key)}<span class="detail">${each.description}</span></dt><dd>${renderValue(each)}</dd>`;
    sections.set(each.section, [...(sections.get(each.section) ?? []), row]);
  }
  return html`<div class="choices settings">${[...sections].map(([name, rows]) => {
    return html`<details${isOpen ? html` open` : undefined}><summary>${name.replace(PROFILE_PREFIX, '') || 'Top level'}</summary><dl class="facts">${rows}</dl></details>`;
  })}</div>`;
}

function renderValue({ key, values }: SharedValue): Html {
  if (values.length === 0) return html`<span class="note">not set</span>`;
  const secs = key.endsWith('_secs') ? Number(values[0]) : 0;
  return html`${values.join(', ')}${secs >= 120 ? html` <span class="note">(${formatOffset(secs * 1000)})</span>` : undefined}`;
}
