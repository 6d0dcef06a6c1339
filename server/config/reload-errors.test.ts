import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../testing/config.ts';
import { effectiveConfig } from './effective.ts';
import { reloadErrors } from './reload.ts';
import { isSection, type SettingTable } from './setting/setting.ts';
import { parseLoaded } from './testing/settings.ts';

/** The errors when a server running with the first config reloads the second. */
function messages(before: string, after: string): readonly string[] {
  const errors = reloadErrors(parseLoaded(before).config, parseLoaded(after));
  return errors.map(({ line, message, fix }) => `${line} ${message} → ${fix}`);
}

const CLOSED = '[server]\nexternal_account_required = true\ncaa_identities = ["ca.test"]\n';

test('an empty or comment-only file does not reset to the defaults', () => {
  for (const after of ['', '\n', '# akamu\n  # listen_addr = "0.0.0.0:1"\n']) {
    assert.match(
      messages(CLOSED, after).join(),
      /^0 the file has no settings → restore its contents/,
    );
    assert.equal(messages('', after), [], 'those who run with the defaults may have them');
  }
});

test('settings missing from a half-written file do not lift restrictions', () => {
  assert.equal(messages(CLOSED, 'base_url = "https://ca.test"\n[server]\n'), [
    '2 new accounts would no longer need an EAB key → ' +
      'restore external_account_required, or confirm the change with external_account_required = false in [server]',
    '2 CAA records would no longer be checked → ' +
      'restore caa_identities, or confirm the change with caa_identities = [] in [server]',
  ]);
});

test('losing the device list does not admit all devices', () => {
  const closed = '[attestation]\ndevices = ["C02XK1ABCD"]\n';
  const [message = ''] = messages(closed, '[server]\n');
  assert.match(message, /unlisted devices could get .* devices = \[\] in \[attestation\]$/);
  assert.equal(messages(closed, '[attestation]\ndevices = []\n'), []);
});

const PROFILE =
  '[profiles.providers.p]\ntype = "builtin"\n[profiles.providers.p.profiles.one]\ndescription = "One"\n';
const TWO_CAS =
  '[[ca]]\nis_default = true\n[[ca]]\nid = "lab"\nkey_file = "lab/k"\ncert_file = "lab/c"\nrequire_profile = true\n';
const MAIL =
  '[email_challenge]\ndomains = ["a.test"]\nfrom_address = "ca@a.test"\nsmtp_url = "smtp://127.0.0.1"\n';
const POLICY =
  '[policy]\nallowed_names = ["x.a.test", "10.1.0.0/16"]\ndenied_names = ["b.test"]\norders_per_account = 10\n';
const RULES = [
  'allowed_names = ["a.test"]',
  'denied_names = ["a.test"]',
  'orders_per_account = 5',
  'profile = "one"',
];

/** The start of a file, and lines that can follow it. */
type Cases = readonly (readonly [start: string, ...lines: string[]])[];

const RESTRICTING: Cases = [
  [
    `${PROFILE}[policy]\n`,
    ...RULES,
    'orders_per_name = 5',
    'orders_per_address = 5',
    'accounts_per_address = 5',
  ],
  [`${PROFILE}${POLICY}[policy.bindings.k]\n`, ...RULES],
  [`${PROFILE}[policy.accounts.a]\n`, ...RULES],
  [`${PROFILE}[policy.bindings.${'k'.repeat(255)}]\n`, ...RULES],
  [
    `${POLICY}[policy.bindings.k]\norders_per_account = 99\n[policy.accounts.a]\n`,
    'orders_per_account = 50',
  ],
  [
    '[server]\n',
    'challenge_types = ["dns-01"]',
    'order_expiry_secs = 600',
    'forbid_key_replication = true',
    'record_clients = false',
  ],
  [
    '[admin]\n',
    'session_ttl_secs = 1000',
    'session_lock_secs = 60',
    'max_failed_auth = 2',
    'lockout_duration_secs = 9999',
  ],
  [`[server]\ncaa_identities = []\n${TWO_CAS}`, 'caa_identities = ["ca.test"]'],
  [MAIL, 'mails_per_mailbox = 1', 'mails_per_account = 1'],
  [
    TWO_CAS + PROFILE,
    'ca = "lab"',
    'validity_days = 7',
    'validity_secs = 600',
    'eku = ["client_auth"]',
    'key_usage = ["key_agreement"]',
    'allowed_key_types = ["ed25519"]',
    'allowed_identifiers = ["dns:a"]',
    'allowed_bindings = ["k"]',
    'allowed_accounts = ["a"]',
  ],
];

const PERMITTING: Cases = [
  [
    '[server]\n',
    'allow_subdomain_auth = true',
    'validation_networks = ["10.0.0.0/8"]',
    'challenge_types = ["http-01", "dns-01", "tls-alpn-01", "dns-account-01"]',
    `${MAIL}mails_per_mailbox = 1`,
    `${PROFILE}allowed_bindings = ["k"]`,
  ],
  ['[admin]\n', 'max_failed_auth = 50', 'lockout_duration_secs = 1'],
  [
    `${POLICY}[policy.bindings.k]\n`,
    'allowed_names = ["*.a.test", "10.0.0.0/8"]',
    'denied_names = ["x.b.test"]',
    'orders_per_account = 50',
  ],
  [POLICY, '[policy.accounts.a]\norders_per_account = 50'],
  [
    `${PROFILE}allowed_accounts = ["a"]\n`,
    'allowed_bindings = ["k"]',
    'ca = "default"',
    'validity_days = 365',
    'eku = ["1.3.6.1.5.5.7.3.1", "client_auth"]',
  ],
];

/** Deleting one of these permits nothing more. `require_profile` has a check of its own. */
const UNRESTRICTING = {
  'ca.*': 'existing require_profile next_key_files',
  server: `keep_alive_secs shutdown_delay_secs validation_retry_secs allow_subdomain_auth
    http_validation_allow_private_ips validation_networks eab_keys shared_eab_keys
    terms_of_service_url website_url ari_retry_after_secs ari_explanation_url
    certificate_retention_days trusted_proxies proxy_protocol default_client_auth`,
  attestation: 'any_device',
  admin: 'bootstrap_operator_name',
  gossip: 'node_name peers existing_cluster',
  'profiles.providers.*': 'type',
  'profiles.providers.*.profiles.*': 'description revocation',
  'profiles.providers.*.profiles.*.subject':
    'common_name organization organizational_unit country state locality keep_on_renewal',
  email_challenge: 'domains from_address reply_to smtp_url authserv_id',
  notices: 'webhook_url webhook_format webhook_token webhook_proxy smtp_url mail_from mail_to',
  oidc: 'issuer client_id client_secret client_auth_method console_url proxy scopes',
  'oidc.roles': 'administrator ca_operations ca_ra auditor',
  // The feature's own `reloadErrors` guards `claims`.
  'tokens.*':
    'issuer audience client_auth_method remind_days scopes jwks_url jwks_file proxy names claims',
  log: 'level',
};

function unguarded(keys: SettingTable, prefix = '', isInReloadable = false): readonly string[] {
  return Object.entries(keys).flatMap(([key, setting]) => {
    const isReloadable = setting.reloadable ?? isInReloadable;
    if (!isSection(setting)) return isReloadable && !setting.restricts ? [prefix + key] : [];
    const each = setting.type === 'section' ? '' : '*.';
    return unguarded(setting.keys, `${prefix}${key}.${each}`, isReloadable);
  });
}

test('every reloadable setting declares `restricts`, or is known to restrict nothing', () => {
  const known = Object.entries(UNRESTRICTING).flatMap(([section, keys]) =>
    keys.split(/\s+/).map((key) => `${section}.${key}`),
  );
  assert.equal(unguarded(SCHEMA.keys).toSorted(), known.sort());
});

test('deleting a line that restricts fails, and the printed fix has the effect of the deletion', () => {
  for (const [start, ...lines] of RESTRICTING) {
    for (const line of lines) {
      const errors = messages(start + line, start);
      assert.is(errors.length, 1, line);
      const confirmed = start + /the change with (.*) in /.exec(errors[0]!)![1];
      assert.equal(messages(start + line, confirmed), [], line);
      assert.equal(
        effectiveConfig(parseLoaded(confirmed).config),
        effectiveConfig(parseLoaded(start).config),
      );
      assert.equal(messages(confirmed, start), [], line);
    }
  }
});

test('deleting a line or a table that only permits works', () => {
  for (const [start, ...lines] of PERMITTING) {
    for (const line of lines) assert.equal(messages(start + line, start), [], line);
  }
});

test('a restriction is not lifted by losing its table, or by lifting another one', () => {
  for (const header of ['[policy]', '[policy.bindings."k.1"]', '[policy.accounts.a]']) {
    for (const after of ['[server]\n', '[policy]\nallowed_names = []\n']) {
      const errors = messages(`${header}\ndenied_names = ["a.test"]\n`, after);
      assert.match(errors.join(), `denied_names = [] in ${header}`);
    }
  }
});

test('deleting the last entry of a list fails, unless the list is then written as []', () => {
  for (const [start, entry] of [
    ['[policy]\nallowed_names', 'a.test'],
    ['[policy]\ndenied_names', 'a.test'],
    ['[policy.bindings.k]\nallowed_names', 'a.test'],
    ['[attestation]\ndevices', 'C02XK1ABCD'],
    ['[server]\ncaa_identities', 'ca.test'],
    [`${CLOSED}[ca]\ncaa_identities`, 'ca.test'],
    [`${PROFILE}allowed_bindings`, 'k'],
  ]) {
    const before = `${start} = [\n  "${entry}",\n]\n`;
    for (const rest of ['\n', ' # ours\r\n', `\n  # "${entry}",\n`]) {
      const after = `${start} = [${rest}]\n`;
      assert.match(messages(before, after).join(), /restore the entries of .* = \[\] in/, after);
      assert.equal(messages(after, after), []);
    }
    assert.equal(messages(before, `${start} = [ ] # none\n`), []);
  }
});

test('an entry can be deleted if others remain, or if it only permits', () => {
  for (const start of [
    '[policy]\nallowed_names = [\n"a.test",\n',
    '[policy]\ndenied_names = [\n"a.test",\n',
    '[policy]\nallowed_names = ["x.b.test"]\n[policy.bindings.k]\nallowed_names = [\n',
  ]) {
    assert.equal(messages(`${start}"b.test",\n]`, `${start}]`), []);
  }
});

test("deleting a header does not give its table's permissions to the table above", () => {
  const start = `${POLICY}[policy.bindings.guest]\ndenied_names = ["c.test"]\n`;
  const header = '[policy.accounts.a]\n';
  for (const line of ['allowed_names = ["a.test", "10.0.0.0/8"]\n', 'orders_per_account = 50\n']) {
    const before = start + header + line;
    assert.match(messages(before, start + line).join(), 'restore the line [policy.accounts.a]');
    assert.equal(messages(before, start + line + header), []);
    assert.equal(messages(before, `${start}[policy.accounts.b]\n${line}`), []);
    assert.equal(messages(before, start), []);
  }
});

test('explicit changes in the file are applied', () => {
  const open = '[server]\nexternal_account_required = false\ncaa_identities = []\n';
  assert.equal(messages(CLOSED, open), []);
  assert.equal(messages(open, '[log]\nlevel = "debug"\n'), []);
  const own = '[ca]\ncaa_identities = ["ca.test"]\n[server]\nexternal_account_required = true\n';
  assert.equal(messages(CLOSED, own), []);
});

test('a CA is not opened to all accounts by losing its profile or its require_profile', () => {
  const cas =
    '[[ca]]\nis_default = true\n[[ca]]\nid = "lab"\nkey_file = "lab/k"\ncert_file = "lab/c"\n';
  const profile =
    '[profiles.providers.p]\ntype = "builtin"\n' +
    '[profiles.providers.p.profiles.one]\ndescription = "One"\nca = "lab"\n';
  for (const closed of [profile, 'require_profile = true\n']) {
    assert.match(messages(cas + closed, cas).join(), /^3 the CA "lab" would issue to all accounts/);
    assert.equal(messages(cas + closed, `${cas}require_profile = false\n`), []);
    assert.equal(messages(cas + closed, `${cas}require_profile = true\n`), []);
  }
  assert.equal(messages(cas, cas), []);
});

test.run();
