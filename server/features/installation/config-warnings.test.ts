// The findings that show the warnings of `akamu config check`.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Selection } from '../../../core/crdt/columns.ts';
import { NO_EVENT } from '../../../core/crdt/record.ts';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { writeSecretFile } from '../../ca/files/cluster-secret-file.ts';
import { runChecks } from '../../testing/checks.ts';
import { liveConfigOf } from '../../testing/live-config.ts';
import { CONFIG_WARNINGS_CHECK } from './config-warnings.ts';

const WARNING = 'config-blocks-clients';
const ADVICE = 'config-doubtful';
const REMOTE = 'base_url = "https://ca.test"\n';
const TOKEN = 'pkcs11:token=ca;object=key?module-path=/module.so';
const PROFILE =
  '[profiles.providers.local]\ntype = "builtin"\n[profiles.providers.local.profiles.p]\ndescription = "p"\n';

const CASES: readonly (readonly [text: string, ...codes: readonly string[]])[] = [
  ['# Nothing is left.', WARNING],
  [REMOTE, WARNING],
  [`${REMOTE}[server]\ntrusted_proxies = ["127.0.0.1/32"]`, ADVICE],
  ['listen_addr = "0.0.0.0:8443"', WARNING],
  ['listen_addr = "127.0.0.1:9443"', WARNING],
  [`${REMOTE}listen_addr = "0.0.0.0:8443"`, WARNING],
  [`${REMOTE}listen_addr = "0.0.0.0:443"`],
  [`${PROFILE}eku = ["1.40.1"]`, WARNING],
  [`${PROFILE}eku = ["server_auth"]\nkey_usage = ["key_encipherment"]`, WARNING],
  [`${PROFILE}eku = ["code_signing"]\nkey_usage = ["key_agreement"]`, WARNING],
  ['[debug]\nunlimited_starts = true', ADVICE],
  // These have findings of their own.
  ['[ca]\ncrl_url = "https://localhost:8443/crl"\nocsp_url = "https://localhost:8443/ocsp"'],
];

/** `kinds` are those of which its database has a record. */
function runningNode(first: string, kinds: readonly string[] = []) {
  const { live, write } = liveConfigOf(first);
  const select = async ({ kind }: Selection) =>
    kinds.includes(kind) ? [{ kind, id: '1', fields: {}, dot: NO_EVENT }] : [];
  const node = { records: { select } };
  const findings = () => runChecks([CONFIG_WARNINGS_CHECK], { live, node, config: live.current });
  return {
    reload: (next: string): void => {
      write(next);
      live.reload();
    },
    findings,
    codes: async () => (await findings()).map(({ code }) => code),
  };
}

for (const [text, ...codes] of CASES) {
  test(`${codes[0] ?? 'no finding'}: ${text.replaceAll('\n', '; ')}`, async () => {
    assert.equal(await runningNode(text).codes(), codes);
  });
}

test('a default port that may be forwarded is advice once the node has had clients or peers', async () => {
  const text = `${REMOTE}listen_addr = "0.0.0.0:8443"`;
  for (const kind of ['account', 'node'])
    assert.equal(await runningNode(text, [kind]).codes(), [ADVICE]);
});

test('a proxy that may pass TLS through is advised to use the PROXY protocol', async () => {
  const fixOf = async (text: string) => (await runningNode(text).findings())[0]!.fix;
  const trusted = `${REMOTE}[server]\ntrusted_proxies = ["127.0.0.1/32"]\n`;
  for (const text of [REMOTE, `${REMOTE}listen_addr = "0.0.0.0:8443"`, trusted])
    assert.match(await fixOf(text), 'proxy_protocol');
  assert.not.match(await fixOf(`${trusted}proxy_protocol = true`), 'proxy_protocol');
});

test('a finding lasts until a reload succeeds with a file that lacks its cause', async () => {
  allowWarnings('reload failed');
  const { reload, codes } = runningNode('[log]');
  reload('[notices]\nsmtp_url = "smtp://mail.test"');
  assert.equal(await codes(), [ADVICE]);
  reload('nonsense = 1');
  assert.equal(await codes(), [ADVICE]);
  reload('[log]');
  assert.equal(await codes(), []);
});

test('settings with the same warning share a finding, which names their lines', async () => {
  const text = `[ca]\nvalidity_days = 900\n${PROFILE}eku = ["server_auth"]\nvalidity_days = 900`;
  const found = await runningNode(text).findings();
  assert.equal(
    found.map(({ details }) => details),
    [['akamu.toml:2, akamu.toml:8']],
  );
});

test('a padded password, and a plain cluster secret beside a token, are advice', async () => {
  const directory = tempDir();
  const password = join(directory, 'password');
  const secret = join(directory, 'secret');
  writeFileSync(password, 'a password \n');
  writeSecretFile(secret, { secret: ClusterSecret.of(new Uint8Array(32)), caKeyIds: [] });
  const token = `[server]\ncluster_secret_file = "${secret}"\n[ca]\nkey_file = "${TOKEN}"`;
  for (const text of [`[ca]\nkey_password_file = "${password}"`, token])
    assert.equal(await runningNode(text).codes(), [ADVICE]);
});

test.run();
