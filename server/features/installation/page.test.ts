// The settings page, rendered from a config file.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sharedValues } from '../../config/effective.ts';
import { readConfig } from '../../testing/config.ts';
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

test('the page has profiles, policy and shared settings, but no secret or per-node setting', () => {
  const read = readConfig(CONFIG, 'test');
  assert.ok(read.ok, JSON.stringify(read));
  const { markup } = settingsPage({ shared: sharedValues(read.config) });
  assert.match(
    markup.replace(/(?:<[^>]*>|\s)+/g, ' '),
    /Profiles .*short .* 691200 \(8 days\) .* Name policy .* a\.example, b\.example .* ca\.default /,
  );
  for (const hidden of [SECRET, 'build-farm', 'hooks.example.com', 'key.pem', '<b>'])
    assert.not.match(markup, hidden);
});

test.run();
