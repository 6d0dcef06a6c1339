import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readConfig } from '../testing/config.ts';

/** Configs that each fail one cross-check, with the expected position and message. */
const BROKEN: readonly (readonly [text: string, problem: RegExp])[] = [
  ['listen_addr = "127.0.0.1:8081"\n', /^1:15 the ACME listener and the admin listener/],
  ['[admin]\nlisten_addr = "0.0.0.0:8443"\n', /^2:15 the ACME listener and the admin listener/],
  ['ca_listen_addr = "0.0.0.0:8443"\n', /^1:18 the ACME listener and the plain HTTP listener/],
  [
    'ca_listen_addr = "[::]:8081"\n',
    /^1:18 the admin listener.* use a different port for ca_listen_addr/,
  ],
  ['listen_addr = "unix:/run/a"\n', /^1:15 TLS is not supported on a Unix socket/],
  ['est_listen_addr = "0.0.0.0:8443"\n', /^1:19 the ACME listener and the EST listener/],
  ['est_listen_addr = "unix:/run/a"\n', /^1:19 EST needs TLS/],
  ['base_url = "http://ca"\n', /^1:12 base_url uses http.*use "https:\/\/ca"/],
  ['[tls]\ncert_file = "a"\n', /^2:13 cert_file is set without key_file/],
  ['[tls]\nkey_file = "a"\n', /^2:12 key_file is set without cert_file/],
  ['[tls]\nenabled = false\ncert_file = "a"\nkey_file = "b"\n', /^2:11 \[tls\] is disabled/],
  ['[tls]\nenabled = false\n[tls.client_auth]\nca_files = ["a"]\n', /^2:11 \[tls\] is disabled/],
  ['[database]\nmax_connections = 2\n', /^2:19 SQLite supports only one connection/],
  [
    '[database]\nurl = "postgres://localhost/d"\nrequire_tls = true\n',
    /^2:7 require_tls.*verify-full/,
  ],
  [
    '[database]\nurl = "mysql://h/d?ssl-mode=DISABLED"\nrequire_tls = true\n',
    /^2:7 require_tls.*VERIFY_IDENTITY/,
  ],
  ['[database]\nurl = "postgres://h/d?sslmode=prefer"\nrequire_tls = true\n', /^2:7 require_tls/],
  ['[[ca]]\nis_default = false\n', /^2:14 no CA is marked as the default/],
  ['[ca]\nrequire_profile = true\n', /^2:19 require_profile does not apply to the default CA/],
  ['[ca]\nis_default = false\n', /^2:14 no CA is marked as the default/],
  ['[ca]\nca_validity_years = 1\nvalidity_days = 366\n', /^3:17 certificates would outlive the CA/],
  ['[ca]\nca_validity_years = 1\nvalidity_days = 366\n', /set validity_days to at most 365/],
  [
    '[ca]\nkey_file = "a"\n[tls]\nkey_file = "a"\ncert_file = "b"\n',
    /^4:12 "a" is used as both key_file in \[ca\] and key_file in \[tls\]/,
  ],
  ['[admin]\nbootstrap_operator_key_file = "a"\n', /^2:31 .* without bootstrap_operator_cert_file/],
  ['[admin]\nsession_lock_secs = 3600\n', /^2:21 sessions would expire before they lock/],
  ['[server]\nshared_eab_keys = ["a"]\n', /^2:\d+ there is no EAB key with the ID "a"/],
  [
    'base_url = "https://192.0.2.1"\n[server]\nchallenge_types = ["dns-persist-01"]\n',
    /^3:19 dns-persist-01 needs a domain name .* set caa_identities/,
  ],
  ['[gossip]\ninterval_secs = 100\n', /^2:17 leases would expire.*at least 200/],
  ['[gossip]\nownership_ttl_secs = 3700\ntombstone_ttl_secs = 3600\n', /^3:22 tombstones/],
  [
    '[gossip]\npeers = ["https://localhost:8443"]\n',
    /^2:10 a peer is set to the ACME URL.*\[gossip\] listen_addr/,
  ],
  [
    '[gossip]\npeers = ["http://127.0.0.1:8081"]\n',
    /^2:10 this node is listed as its own peer → remove it/,
  ],
  [
    '[gossip]\nlisten_addr = "127.0.0.1:8082"\npeers = ["http://node2.test:8082"]\n',
    /^2:\d+ other hosts cannot reach this node at http:\/\/127\.0\.0\.1:8082 → set \[gossip\] listen_addr/,
  ],
  [
    '[gossip]\nadvertise_url = "http://0.0.0.0:8081"\n',
    /^2:17 other hosts cannot reach this node at http:\/\/0\.0\.0\.0:8081 → use a hostname/,
  ],
  [
    '[gossip]\nlisten_addr = "127.0.0.1:8081"\n',
    /^2:15 the admin listener and the gossip listener use the same address/,
  ],
  [
    '[gossip]\nadvertise_url = "http://a:1"\npeers = ["http://a:1"]\n',
    /^3:10 this node is listed as its own peer/,
  ],
  [
    '[gossip]\n[admin]\nlisten_addr = "unix:/run/akamu.sock"\n',
    /^3:15 other nodes cannot connect to a Unix socket → set \[gossip\] advertise_url/,
  ],
  [
    '[gossip]\n[admin]\nlisten_addr = "127.0.0.1:0"\n',
    /^3:15 other nodes cannot find a randomly assigned port → set \[gossip\] advertise_url/,
  ],
  [
    '[[mtc.cosigners]]\nurl = "https://c"\ntrust_anchor_id = "1.2"\n',
    /^3:19 .*cannot be verified without a certificate/,
  ],
  ['[mtc]\nenabled = true\n', /^2:11 the issuance log needs a unique ID → set trust_anchor_id/],
  [
    '[mtc]\nenabled = true\ntrust_anchor_id = "2.5.4"\n',
    /^3:19 "2.5.4" is not an OID under 1.3.6.1.4.1/,
  ],
  [
    '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\n[[ca]]\nid = "log"\n',
    /^5:6 the ID "log" is reserved/,
  ],
  [
    '[notices]\nmail_to = ["a@b.c"]\nmail_from = "d@b.c"\n',
    /^2:11 email notifications also need smtp_url → set smtp_url in \[notices\]/,
  ],
  [
    '[email_challenge]\ndomains = ["a.test"]\n',
    /^2:11 .* also need from_address and smtp_url → set .* in \[email_challenge\]/,
  ],
  [
    '[server.eab_keys]\nk = "ZXhhbXBsZS1vbmx5LWRvLW5vdC11c2UtdGhpcy1rZXk"\n',
    /^2:5 this is the example key/,
  ],
];

function problems(text: string): readonly string[] {
  const result = readConfig(text, 'akamu.toml');
  return result.ok ? [] : result.errors.map((e) => `${e.line}:${e.column} ${e.message} → ${e.fix}`);
}

for (const [text, problem] of BROKEN) {
  test(`refused: ${text.trim().replaceAll('\n', '; ')}`, () => {
    const found = problems(text);
    assert.is(found.length, 1, found.join('\n'));
    assert.match(found[0] ?? '', problem);
  });
}

test('two CAs: ids differ and one is the default', () => {
  const second = '[[ca]]\nid = "b"\nkey_file = "b.key"\ncert_file = "b.pem"\n';
  assert.match(problems(`[[ca]]\nid = "a"\n${second}`)[0] ?? '', /no CA is marked as the default/);
  const both = `[[ca]]\nis_default = true\n${second}is_default = true\n`;
  assert.match(problems(both)[0] ?? '', /^7:14 more than one CA is marked as the default/);
  const same = `[[ca]]\nis_default = true\n${second.replace('"b"', '"default"')}`;
  assert.match(problems(same)[0] ?? '', /^4:6 two CAs have the ID "default"/);
  assert.equal(problems(`[[ca]]\nis_default = true\n${second}`), []);
});

test('the CA "default" stays the default beside another, unless that is marked', () => {
  const second = '[[ca]]\nid = "b"\nkey_file = "b.key"\ncert_file = "b.pem"\n';
  const defaults = (text: string) => {
    const result = readConfig(text, 'akamu.toml');
    return result.ok && result.config.ca.flatMap((ca) => (ca.isDefault ? ca.id : []));
  };
  assert.equal(defaults(`[[ca]]\n${second}`), ['default']);
  assert.equal(defaults(`${second}[[ca]]\n`), ['default']);
  assert.equal(defaults(`[[ca]]\n${second}is_default = true\n`), ['b']);
});

test('several CAs may share one root, and nothing else', () => {
  const first = '[[ca]]\nis_default = true\nkey_file = "d/a.key"\ncert_file = "d/a.pem"\n';
  const second = '[[ca]]\nid = "b"\nkey_file = "d/b.key"\ncert_file = "d/b.pem"\n';
  assert.equal(problems(first + second), []);
  const shared = problems(first + second.replace('d/b.key', 'd/a.key'));
  assert.match(shared[0] ?? '', /^7:12 "d\/a.key" is used as both .* CA "default" and .* CA "b"/);
});

test('a key and its certificate may share one file', () => {
  assert.equal(problems('[ca]\nkey_file = "a"\ncert_file = "a"\n'), []);
  assert.equal(problems('[tls]\nkey_file = "a"\ncert_file = "a"\n'), []);
});

test('a cross-check is skipped if one of its settings is already invalid', () => {
  assert.equal(problems('[ca]\nca_validity_years = 1\nvalidity_days = 99999\n').length, 1);
  assert.equal(problems('base_url = "http://ca/"\n').length, 1);
});

test('a proxy that speaks TLS: https outside, plain or a socket inside', () => {
  const proxied = 'base_url = "https://ca.example"\n[tls]\nenabled = false\n';
  assert.equal(problems(`listen_addr = "unix:/run/akamu.sock"\n${proxied}`), []);
  assert.equal(problems(`listen_addr = "127.0.0.1:8080"\n${proxied}`), []);
  assert.equal(problems('base_url = "http://ca.example"\n[tls]\nenabled = false\n'), []);
});

test('a database URL that enforces TLS satisfies require_tls', () => {
  for (const url of [
    'postgres://h/d?sslrootcert=/ca.pem&sslmode=verify-full',
    'postgres://h/d?sslmode=require',
    'postgres://h/d',
    'mariadb://h/d?ssl-mode=VERIFY_CA&ssl-ca=/ca.pem',
    'postgres:///d?host=/run/postgresql',
    'mariadb://localhost/d?socket=/run/mysqld/mysqld.sock',
  ]) {
    assert.equal(problems(`[database]\nurl = "${url}"\nrequire_tls = true\n`), [], url);
  }
  assert.equal(problems('[database]\nrequire_tls = true\n'), []);
});

test.run();
