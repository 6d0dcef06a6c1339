// Configs that load but are inconsistent, and similar ones that are fine.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readConfig, SCHEMA } from '../testing/config.ts';
import { exampleConfig } from './example.ts';
import { collectWarnings } from './warnings.ts';

const HOST = 'base_url = "https://ca.test:8443"\nlisten_addr = "0.0.0.0:8443"\n';
const PROXIED = 'listen_addr = "127.0.0.1:8080"\nbase_url = "https://ca.test"\n';
const LOG = 'enabled = true\ntrust_anchor_id = "32473.1"\n';

const DOUBTFUL: readonly (readonly [text: string, warning: RegExp])[] = [
  [
    'base_url = "https://ca.test"\n',
    /^1:12 .*"ca\.test", but.*only local connections.*0\.0\.0\.0:443"/,
  ],
  ['base_url = "https://ca.test"\nlisten_addr = "0.0.0.0:8443"\n', /^1:12 .*port 443, but.*8443 →/],
  ['listen_addr = "127.0.0.1:9443"\n', /^1:15 .*port 8443, but.* set base_url = "https:.*:9443"/],
  [`[[mtc.cosigners]]\nurl = "https://c"\n[mtc]\n${LOG}`, /^2:7 this cosigner is ignored/],
  ['[debug]\nunlimited_starts = true\n', /^2:20 unlimited_starts is on/],
  [`[mtc]\nlandmark_interval_secs = 60\n${LOG}`, /^2:26 .*this log has no landmarks/],
  [
    `[mtc.signing_key]\nkey_file = "k"\nkey_type = "ed25519"\n[mtc]\n${LOG}`,
    /^3:12 the log key is always ml-dsa-44, not ed25519 → remove it/,
  ],
  [
    'listen_addr = "[::]:8443"\n',
    /^1:15 base_url points to "localhost", which clients on other hosts cannot reach/,
  ],
  [
    'listen_addr = "0.0.0.0:8080"\nbase_url = "http://ca.test"\n[tls]\nenabled = false\n',
    /^2:12 base_url uses port 80, but/,
  ],
  [`${HOST}[ca]\ncrl_url = "http://ca.test/ca/crl"\n`, /^4:11 .*port 80.* ca_listen_addr = "0\.0/],
  [
    `${HOST}ca_listen_addr = "0.0.0.0:81"\n[ca]\ncrl_url = "http://ca.test/ca/crl"\n`,
    /^5:11 .*port 80.* set crl_url = "http:\/\/ca\.test:81\/ca\/crl"/,
  ],
  [
    `${HOST}ca_listen_addr = "0.0.0.0:81"\n[ca]\ncrl_url = "https://ca.test:81/ca/crl"\n`,
    /^5:11 crl_url uses port 81, but this node does not serve https/,
  ],
  [
    `${HOST}[ca]\ncrl_url = "https://ca.test:8443/crl"\n`,
    /^4:11 this CA's CRL is not served at "\/crl" → set .*:8443\/ca\/default\/crl"/,
  ],
  [
    `${HOST}[[ca]]\nis_default = true\n[[ca]]\nid = "b"\nkey_file = "b.key"\ncert_file = "b.pem"\n` +
      'crl_url = "https://ca.test:8443/ca/crl"\nrequire_profile = false\n',
    /^9:11 this CA's CRL is not served at .*\/ca\/b\/crl"; .* keep this CA as the default/,
  ],
  [
    '[[ca]]\nis_default = true\n[[ca]]\nid = "b"\nkey_file = "b.key"\ncert_file = "b.pem"\n',
    /^4:6 the CA "b" issues to all accounts at \/acme\/b\/directory → set require_profile/,
  ],
  [
    `${HOST}[ca]\nocsp_url = "http://ca.test/ocsp"\n`,
    /^4:12 OCSP is not served at "\/ocsp" → set ocsp_url = "http:\/\/ca.test\/ca\/ocsp"/,
  ],
  [
    `${HOST}[ca]\nocsp_url = "http://ca.test/ca/ocsp"\n`,
    /^4:12 ocsp_url uses port 80, but this node does not serve http/,
  ],
  [
    '[server]\nvalidation_networks = ["10.0.0.0/8"]\nhttp_validation_allow_private_ips = true\n',
    /^3:37 all private addresses are allowed/,
  ],
  [
    '[server]\nvalidation_networks = ["10.0.0.0/8", "8.8.8.0/24"]\n',
    /^2:38 "8\.8\.8\.0\/24" has no effect/,
  ],
  [
    '[notices]\nsmtp_url = "smtp://mail.test"\n',
    /^2:12 smtp_url is set, but there are no recipients/,
  ],
  [
    '[email_challenge]\nfrom_address = "a@b.c"\n',
    /^2:16 from_address is set, but no email domains are allowed/,
  ],
  ['[server]\nvalidation_networks = ["::ffff:10.0.0.0/104"]\n', /^2:24 .*must be in IPv4 notation/],
  ['[server]\nvalidation_networks = ["224.0.0.0/4"]\n', /^2:24 .*has no effect/],
];

const FINE: readonly string[] = [
  exampleConfig(SCHEMA),
  HOST,
  // The load balancer of a cluster has its own ports.
  'base_url = "https://ca.test"\nlisten_addr = "[::]:8443"\nca_listen_addr = "[::]:8080"\n' +
    '[ca]\ncrl_url = "http://ca.test/ca/crl"\n[gossip]\n',
  // All nodes can share one list of peers.
  '[gossip]\npeers = ["http://127.0.0.2:8081", "http://127.0.0.1:8081"]\n',
  '[gossip]\nadvertise_url = "http://a:1"\npeers = ["http://a:1", "http://b:1"]\n',
  'listen_addr = "127.0.0.1:0"\n',
  'listen_addr = "[::1]:8443"\n',
  `${PROXIED}[tls]\nenabled = false\n[ca]\ncrl_url = "http://ca.test/ca/crl"\n`,
  `listen_addr = "unix:/a"\nbase_url = "https://ca.test"\n[tls]\nenabled = false\n`,
  `${HOST}[ca]\ncrl_url = "https://ca.test:8443/ca/crl"\n`,
  `${HOST}[ca]\ncrl_url = "https://ca.test:8443/ca/default/crl"\n`,
  `${HOST}[ca]\ncrl_url = "http://elsewhere.test/our.crl"\nocsp_url = "http://elsewhere.test/"\n`,
  `${HOST}ca_listen_addr = "[::]:80"\n[ca]\ncrl_url = "http://ca.test/ca/crl"\nocsp_url = "http://ca.test/ca/ocsp/"\n`,
  // Keys can be created at runtime.
  '[server]\nexternal_account_required = true\n',
  '[server]\nvalidation_networks = ["10.1.0.0/16", "0.0.0.0/0", "::/0", "fd00:1::/32", "::1"]\n',
];

function warnings(text: string): readonly string[] {
  const read = readConfig(text, 'akamu.toml');
  assert.ok(read.ok, JSON.stringify(read));
  const found = collectWarnings({ ...read, file: 'akamu.toml', text });
  return found.map((each) => `${each.line}:${each.column} ${each.message} → ${each.fix}`);
}

for (const [text, warning] of DOUBTFUL) {
  test(`warns: ${text.trim().replaceAll('\n', '; ')}`, () => {
    const found = warnings(text);
    assert.is(found.length, 1, found.join('\n'));
    assert.match(found[0]!, warning);
  });
}

test('an empty file is distinguished from a missing one', () => {
  assert.match(
    warnings('# nothing\n')[0] ?? '',
    /^0:0 the file has no settings → restore its contents/,
  );
  const defaults = readConfig('', 'the built-in defaults');
  assert.ok(defaults.ok);
  assert.equal(collectWarnings({ ...defaults, file: undefined, text: '' }), []);
});

test('settings that agree, or could agree through a proxy or another host, give no warning', () => {
  for (const text of FINE) assert.equal(warnings(text), [], text);
});

test('the settings of a retired CA or a disabled log give no warning', () => {
  const cas =
    '[[ca]]\nis_default = true\n[[ca]]\nid = "old"\nkey_file = "k"\ncert_file = "c"\nvalidity_days = 900\nrequire_profile = ';
  assert.match(warnings(`${cas}false`).join(), 'macOS');
  assert.equal(warnings(`${cas}true`), []);
  assert.equal(warnings('[mtc]\nenabled = false\nlandmark_interval_secs = 77'), []);
});

test.run();
