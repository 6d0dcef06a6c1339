import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { issuesWithoutProfile } from '../features/ca/settings/profiles.ts';
import { reloadChanges } from './reload.ts';
import { parseConfig as config, fullConfig, marked } from './testing/settings.ts';

test('settings that need a restart keep their values, and are reported by their names in the file', () => {
  const loaded = config('listen_addr = "127.0.0.1:9443"\n[server]\nmax_body_bytes = 70000\n');
  const { next, needRestart } = reloadChanges(config(''), loaded);
  assert.is(next.listenAddr, '127.0.0.1:8443');
  assert.equal(needRestart, ['listen_addr', 'server.max_body_bytes']);
});

test('reloadable settings are applied without a warning', () => {
  const loaded = config('[server]\norder_expiry_secs = 3600\n[log]\nlevel = "debug"\n');
  const { next, needRestart } = reloadChanges(config(''), loaded);
  assert.is(next.server.orderExpirySecs, 3600);
  assert.is(next.log.level, 'debug');
  assert.equal(needRestart, []);
});

test('changing the log format needs a restart', () => {
  const { next, needRestart } = reloadChanges(config(''), config('[log]\nformat = "json"\n'));
  assert.is(next.log.format, 'text');
  assert.equal(needRestart, ['log.format']);
});

test('the first peer on another host waits for a restart, which opens the admin port to it', () => {
  const [none, remote] = [config('[gossip]\n'), config('[gossip]\npeers = ["http://b:8081"]\n')];
  const { next, needRestart } = reloadChanges(none, remote);
  assert.equal([next.gossip?.peers, needRestart], [[], ['gossip.peers']]);
  assert.equal(reloadChanges(none, remote, remote).changed, ['gossip.peers'], 'it is open already');
});

test('peers are reloadable, but other [gossip] changes, or adding or removing it, need a restart', () => {
  const first = '[gossip]\nadvertise_url = "http://d:1"\npeers = ["http://a:1", "http://b:1"]\n';
  const loaded = config(
    '[gossip]\nadvertise_url = "http://d:1"\npeers = ["http://c:1"]\ninterval_secs = 20\n',
  );
  const { next, needRestart } = reloadChanges(config(first), loaded);
  assert.equal(next.gossip?.peers, ['http://c:1']);
  assert.is(next.gossip?.intervalSecs, 15);
  assert.equal(needRestart, ['gossip.interval_secs']);
  assert.equal(reloadChanges(config(''), config(first)).needRestart, ['gossip']);
  assert.equal(reloadChanges(config(first), config('')).needRestart, ['gossip']);
});

test('CAA identities are reloadable, both in [server] and per CA', () => {
  const own = '[ca]\ncaa_identities = ["a.example"]\n';
  const { next, needRestart } = reloadChanges(config(''), config(own));
  assert.equal([next.ca[0]?.caaIdentities, needRestart], [['a.example'], []]);
  const all = config('[server]\ncaa_identities = ["b.example"]\n');
  assert.equal(reloadChanges(config(''), all).next.ca[0]?.caaIdentities, ['b.example']);
});

test('profiles are reloadable, and a change to just one is reported', () => {
  const profile = (days: number): string => `[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.web]
description = "d"
validity_days = ${days}
`;
  const { next, changed, needRestart } = reloadChanges(config(profile(5)), config(profile(6)));
  assert.is(next.profiles.providers.get('local')?.profiles.get('web')?.validityDays, 6);
  assert.equal([changed, needRestart], [['profiles.providers'], []]);
});

test('a CA with profiles does not open up when the file drops it or makes it the default', () => {
  const main = '[[ca]]\nis_default = true\n';
  const lab = '[[ca]]\nid = "lab"\nkey_file = "lab/k"\ncert_file = "lab/c"\n';
  const running = config(`${main}${lab}[profiles.providers.p]\ntype = "builtin"
[profiles.providers.p.profiles.one]\ndescription = "One"\nca = "lab"\n`);
  const isOpenAfter = (text: string): boolean => {
    const { next } = reloadChanges(running, config(text));
    return issuesWithoutProfile(next, next.ca[1]!);
  };
  assert.not(isOpenAfter(main));
  assert.not(isOpenAfter(`[[ca]]\n${lab}is_default = true\n`));
  assert.ok(isOpenAfter(`${main}${lab}require_profile = false\n`));
});

test("a reload takes a setting from the file, or keeps its value, as the manual's index says", () => {
  const manual = new URL('../../docs/reference/configuration.md', import.meta.url);
  const index = readFileSync(manual, 'utf8').split(/<!-- .*settings.* -->/)[1]!;
  const rows = [...index.matchAll(/^\| (?:top level|`\[+(.+?)\]+`) \|(.*)\|(.*)\|$/gm)];
  assert.ok(rows.length > 20, 'the index must be found');
  const current = fullConfig();
  for (const [row, section, ...columns] of rows) {
    const prefix = section === undefined ? '' : `${section}.${row.includes('[[') ? '*.' : ''}`;
    for (const [column, keys] of columns.entries()) {
      for (const key of keys.match(/\w+/g) ?? []) {
        const loaded = marked(current, prefix + key);
        const { next, changed, needRestart } = reloadChanges(current, loaded);
        const isApplied = column === 0;
        assert.equal(
          [
            isDeepStrictEqual(next, isApplied ? loaded : current),
            changed.length,
            needRestart.length,
          ],
          [true, Number(isApplied), Number(!isApplied)],
          `${prefix}${key} must ${isApplied ? 'be applied' : 'wait for a restart'}`,
        );
      }
    }
  }
});

test('an unchanged file changes nothing', () => {
  assert.equal(reloadChanges(config(''), config('')).needRestart, []);
});

test.run();
