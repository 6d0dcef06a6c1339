// The settings page, rendered from a config file.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sharedValues } from '../../config/effective.ts';
import { isSection, type SettingTable } from '../../config/setting/setting.ts';
import { parseConfig } from '../../config/testing/settings.ts';
import { SCHEMA } from '../../testing/config.ts';
import { settingsPage } from './page.ts';

const SECRET = 'A'.repeat(43);
const CONFIG = `[server.eab_keys]
build-farm = "${SECRET}"
[notices]
webhook_url = "https://hooks.example.com/${SECRET}"
[policy]
allowed_names = ["a.example", "b.example"]
[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.short]
description = "<b>Short</b>"
validity_secs = 691200
`;

function render(config: string): string {
  return settingsPage({ shared: sharedValues(parseConfig(config)) }).markup;
}

function textOf(markup: string): string {
  return markup.replace(/(?:<[^>]*>|\s)+/g, ' ');
}

test('the page has no secret or per-node setting', () => {
  for (const hidden of [SECRET, 'build-farm', 'hooks.example.com', 'key.pem', '<b>'])
    assert.not.match(render(CONFIG), hidden);
});

test('changed settings come first, and the defaults are folded', () => {
  const [changed = '', defaults = ''] = render(CONFIG).split('<h2>Defaults</h2>');
  assert.match(
    textOf(changed),
    /Profile “short” .* 691200 \(8 days\) Name policy .* a\.example, b\.example /,
  );
  assert.not.match(changed, /not set|<details>|denied_names|key_usage/);
  assert.match(textOf(defaults), /Certificate authority “default” .* denied_names /);
  assert.not.match(defaults, '<details open');
});

test('a default that is derived, or spelled out in the file, is not a change', () => {
  const config = '[[ca]]\nvalidity_days = 90\n[gossip]\n[server]\nchallenge_types = ["dns-01"]';
  const [changed = ''] = render(config).split('<h2>Defaults</h2>');
  assert.equal(changed.match(/(?<=<dt><span class="mono">)\w+/g), ['challenge_types']);
  assert.match(render(''), 'Every shared setting has its default value.');
});

test('every section with a shared setting has a title', () => {
  const sectionsOf = (keys: SettingTable, path: readonly string[]): readonly string[] =>
    Object.entries(keys).flatMap(([key, setting]) => {
      if (!isSection(setting)) return setting.scope === 'cluster' ? [path.join('.')] : [];
      return sectionsOf(setting.keys, [...path, key, ...(setting.type === 'section' ? [] : ['x'])]);
    });
  for (const section of sectionsOf(SCHEMA.keys, [])) {
    const { markup } = settingsPage({
      shared: [{ section, key: 'k', values: [], description: '', isDefault: false }],
    });
    assert.match(markup, /<summary>[A-Z]/, `[${section}] must have a title`);
  }
});

test.run();
