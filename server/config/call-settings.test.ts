import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readConfig } from '../testing/config.ts';

function allowsCalls(text: string): boolean {
  const read = readConfig(text, 'akamu.toml');
  assert.not(read.ok, `the file must have an error: ${text}`);
  return !read.ok && read.callConfig !== undefined;
}

test('a key that may be meant for [admin], [[ca]] or cluster_secret_file stops a call', () => {
  for (const text of [
    '[admin]\nzzz = 1',
    '[[ca]]\nzzz = 1',
    '[ca]\nzzz = 1',
    '[admn]',
    '[Admin]',
    '[administration]\nport = 1',
    '[[cas]]',
    '[[CA]]',
    '[server.admin]',
    'admin_listen_addr = "127.0.0.1:1"',
    'ca_key = "a"',
    '[management]\nlisten_addr = "127.0.0.1:1"',
    '[[authority]]\nkey_fiel = "a"',
    '[server]\ncluster_secret_fiel = "a"',
    '[server]\ncluster_secret = "a"',
    '[server]\nclusterSecretFile = "a"',
    '[sever]\ncluster_secret_file = "a"',
    '[cluster]\nsecret = "a"',
    'cluster_secret_file = "a"',
    '[gossip]\ncluster_secret_file = "a"',
    '[server]\nlisten_addr = "127.0.0.1:1"',
    '[log]\nlisten_adr = "127.0.0.1:1"',
    '[server]\nkey_file = "a"',
    'is_default = true',
    `[${'zzz.'.repeat(100)}zzz]`,
  ]) {
    assert.not(allowsCalls(text), text);
    assert.not(allowsCalls(`yyy = 1\n${text}`), text);
  }
});

test('so do an invalid value and a conflict among those settings, also beside a typo', () => {
  for (const text of [
    '[log]\nlevel = "loud"',
    '[server]\nvalidation_networks = ',
    '[[ca]]\nid = "a"\n[[ca]]\nid = "a"',
  ]) {
    assert.not(allowsCalls(`zzz = 1\n${text}`), text);
  }
});

test('without a typo, so do a missing key and a failed constraint', () => {
  assert.not(allowsCalls('[profiles.providers.local]'));
  assert.not(allowsCalls('[tls]\ncert_file = "a"'));
});

test('any other unknown key allows a call', () => {
  for (const text of [
    'zzz = 1',
    '[server]\nvalidation_netwroks = []',
    '[server]\ncaa_identites = []',
    '[log]\nvalidation_networks = []',
    'ca_listen_adr = "127.0.0.1:1"',
    '[gossip]\nlisten_adr = "127.0.0.1:1"',
    '[gosip]\nlisten_addr = "127.0.0.1:1"',
    '[oidc.roles]\nadministratr = []',
    '[polcy]\nallowed_names = ["a.test"]',
    '[profiles.web]\ndescription = "a"',
    '[profiles.admin]\nvalidity_days = 3',
  ]) {
    assert.ok(allowsCalls(text), text);
  }
});

test('so do the errors that may follow from a typo', () => {
  const provider = '[profiles.providers.local]\ntype = "builtin"\n';
  for (const text of [
    '[tls]\ncert_fiel = "a"\nkey_file = "b"',
    '[profiles.providers.local]\ntpye = "builtin"',
    `[policy]\nprofile = "web"\n${provider}[profiles.providers.local.profles.web]\ndescription = "a"`,
  ]) {
    assert.ok(allowsCalls(text), text);
  }
});

test.run();
