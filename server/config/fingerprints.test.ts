import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isJson } from '../../core/crdt/canonical.ts';
import { UNKNOWN_BOUNDS } from '../../core/crdt/lattice.ts';
import { joinedConfig } from '../features/cluster/joined-config.ts';
import { sharedSettings } from '../features/cluster/shared-settings.ts';
import type { Config } from './config.ts';
import { fingerprints } from './fingerprints.ts';
import { parseConfig } from './testing/settings.ts';

const KEY = new Uint8Array(32).fill(1);
const [ONE, TWO] = ['A'.repeat(43), `${'B'.repeat(42)}A`];
const PROFILE =
  '[profiles.providers.own]\ntype = "builtin"\n[profiles.providers.own.profiles.short]\ndescription = "Short"\n';

function configOf(text: string): Config {
  return parseConfig(text.includes('[gossip]') ? text : `${text}\n[gossip]`);
}

/** The names that both files have, with different values. */
function differing(a: string, b: string): readonly string[] {
  const [ours, theirs] = [fingerprints(configOf(a), KEY), fingerprints(configOf(b), KEY)];
  return Object.keys(ours).filter((name) => name in theirs && ours[name] !== theirs[name]);
}

test('a difference in a shared setting is found under its name', () => {
  const cases = [
    ['[server]\nexternal_account_required = true', '', 'server.external_account_required'],
    ['[policy]\nallowed_names = ["a.example"]', '', 'policy.allowed_names'],
    ['[[ca]]\nvalidity_days = 7', '', 'ca.*.validity_days'],
    ['[notices]\nwebhook_url = "https://a.example/secret"', '', 'notices.webhook_url'],
    [`${PROFILE}validity_days = 2`, PROFILE, 'profiles.providers.*.profiles.*.validity_days'],
    [`[server.eab_keys]\nk = "${ONE}"`, `[server.eab_keys]\nk = "${TWO}"`, 'server.eab_keys."k"'],
  ] as const;
  for (const [a, b, name] of cases) assert.equal(differing(a, b), [name]);
  assert.ok(differing(PROFILE, '').includes('profiles.providers'));
});

test('paths, addresses, list order, spelled-out defaults and an EAB key on one node do not count', () => {
  const a = `listen_addr = "127.0.0.1:1"
[database]\nurl = "sqlite://other.db"\n[[ca]]\nkey_file = "/etc/key.pem"
[server]\nexternal_account_required = false\ndns_resolver_addr = "10.0.0.1:53"
challenge_types = ["dns-01", "http-01"]\n[server.eab_keys]\nk = "${ONE}"
[gossip]\npeers = ["http://127.0.0.1:2"]`;
  assert.equal(differing(a, '[server]\nchallenge_types = ["http-01", "dns-01"]'), []);
});

test('a node that joins starts with the same shared settings', () => {
  const text = `former_base_urls = ["https://old.example"]\n[[ca]]\nvalidity_days = 7
[server]\nexternal_account_required = true\n[policy]\norders_per_name = 5\n${PROFILE}
[notices]\nwebhook_url = "https://a.example/secret"\n[gossip]\nownership_ttl_secs = 60`;
  const route = { url: 'http://192.0.2.1:8082', ownAddress: '192.0.2.2' };
  const joined = joinedConfig({ ...sharedSettings(configOf(text)), urls: [route.url] }, route);
  assert.equal(differing(text, joined), []);
});

test('every fingerprint depends on the key, and released ones keep their value', () => {
  const config = configOf(`[server.eab_keys]\nk = "${ONE}"`);
  const [ours, theirs] = [fingerprints(config, KEY), fingerprints(config, new Uint8Array(32))];
  for (const name of Object.keys(ours)) assert.is.not(ours[name], theirs[name], name);
  const pinned = ['ca', 'ca.*.is_default', 'server.website_url', 'server.eab_keys."k"'];
  assert.equal(
    pinned.map((name) => ours[name]),
    ['IPgsbLs3Ggz', 'BKio-_Laro_', 'Esni5IvyofW', 'DpOo4rtY5En'],
  );
});

test('the fingerprints fit into an announcement, however many EAB keys there are', () => {
  const config = configOf('');
  const eabKeys = new Map(Array.from({ length: 1000 }, (_, at) => [`key-${at}`, ONE]));
  const all = fingerprints({ ...config, server: { ...config.server, eabKeys } }, KEY);
  assert.ok(isJson(all, { ...UNKNOWN_BOUNDS, size: UNKNOWN_BOUNDS.size - 500 }));
});

test.run();
