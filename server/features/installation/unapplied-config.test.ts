// The findings about a config file that differs from what runs.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runChecks } from '../../testing/checks.ts';
import { liveConfigOf } from '../../testing/live-config.ts';
import { UNAPPLIED_CONFIG_CHECK } from './unapplied-config.ts';

const BASE = 'base_url = "https://ca.test"\n';
const RELOADABLE = '[log]\nlevel = "warn"\n';

function runningNode() {
  const { live, write } = liveConfigOf(BASE);
  return {
    reload: live.reload,
    edit: (settings: string): void => write(BASE + settings),
    /** The details of each finding, by its code. */
    found: async (): Promise<Record<string, string>> => {
      const findings = await runChecks([UNAPPLIED_CONFIG_CHECK], { live });
      return Object.fromEntries(findings.map(({ code, details }) => [code, String(details)]));
    },
  };
}

test('a failed reload is a finding until the corrected file is active', async () => {
  allowWarnings('reload failed');
  const { edit, reload, found } = runningNode();
  edit('nonsense = 1');
  assert.equal(await found(), {}, 'an edit in progress must not be a finding');
  reload();
  assert.match((await found())['reload-needed']!, /^akamu.toml:2: .*nonsense/);
  edit(RELOADABLE);
  assert.equal(await found(), { 'reload-needed': 'log.level' });
  reload();
  assert.equal(await found(), {});
});

test('a setting that needs a restart is a finding until the edit is undone', async () => {
  allowWarnings('setting changed');
  const { edit, reload, found } = runningNode();
  edit(`listen_addr = "127.0.0.1:9"\n${RELOADABLE}`);
  reload();
  reload();
  assert.equal(await found(), { 'restart-needed': 'listen_addr' });
  edit('nonsense = 1');
  assert.equal(Object.keys(await found()), ['reload-needed', 'restart-needed']);
  edit(RELOADABLE);
  assert.equal(await found(), {});
});

test('a setting of a CA is named by the ID of that CA', async () => {
  allowWarnings('setting changed');
  const { edit, reload, found } = runningNode();
  edit('[[ca]]\nvalidity_days = 7\n');
  reload();
  assert.equal(await found(), { 'restart-needed': 'ca.default.validity_days' });
});

test.run();
