// Which of an option, an earlier certificate, a profile and a CA decides what a certificate says.
// Each has its own values, and the winner is read from the certificate that a real node issues.

import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { subsets } from '../../../../core/testing/combinations.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../../io/pki/x509/make-csr.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { runExpecting } from '../../../cli/testing/command.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { configText } from '../../../testing/installation.ts';
import { Member } from '../../../testing/member.ts';
import { keyOptionsOf } from './files/options.ts';

const directory = tempDir();
const SETTINGS = `id = "main"
is_default = true
common_name = "main"
validity_days = 50
crl_url = "http://main.test/ca/crl"
ocsp_url = "http://main.test/ca/ocsp"
name_constraints = ["test"]
[[ca]]
id = "lab"
key_file = "${directory}/lab/key.pem"
cert_file = "${directory}/lab/cert.pem"
require_profile = false
common_name = "lab"
validity_days = 40
crl_url = "http://lab.test/ca/lab/crl"
ocsp_url = "http://lab.test/ca/ocsp"
[profiles.providers.local]
type = "builtin"
profiles.own = { description = "Has its own lifetime", validity_days = 30 }
profiles.lab = { description = "Inherits from its CA", ca = "lab" }
`;

let member: Member;
let files = 0;

test.before(async () => {
  member = await Member.start({ directory, name: 'a', settings: SETTINGS });
  const node = `[admin]\nlisten_addr = "127.0.0.1:${member.port}"\n[server]\ncluster_secret_file = "${directory}/a/cluster-secret.pem"\n[database]\nurl = "sqlite://${directory}/a.db"\n`;
  writeFileSync(join(directory, 'akamu.toml'), configText(directory, SETTINGS + node));
});
test.after(() => member.close());

async function akamu(...args: readonly string[]): Promise<string> {
  return (await runExpecting(0, [...args, '--config', join(directory, 'akamu.toml')])).out;
}

async function issue(...args: readonly string[]): Promise<X509Certificate> {
  const file = join(directory, `${files++}.crt`);
  await akamu(...args, '--out', file);
  return new X509Certificate(readFileSync(file));
}

/** The CA and the lifetime in days. The URLs must be those of that CA. */
function termsOf({ issuer, validFrom, validTo, raw }: X509Certificate): string {
  const ca = /CN=(\w+)/.exec(issuer)![1];
  const urls = raw.toString('latin1').match(/http:\/\/\w+/g);
  assert.equal(
    urls,
    Array(3).fill(`http://${ca}`),
    'the CRL, OCSP and issuer URLs must be its own',
  );
  return `${ca} ${Math.round((Date.parse(validTo) - Date.parse(validFrom)) / DAY_MS)}`;
}

test("an order's lifetime is the requested one, or else its profile's, or else its CA's", async () => {
  const client = new AcmeClient();
  await client.register(member);
  const notAfter = new Date(Date.now() + 10 * DAY_MS).toISOString();
  for (const [fields, expected] of [
    [{}, 'main 50'],
    [{ profile: 'own' }, 'main 30'],
    [{ profile: 'lab' }, 'lab 40'],
    [{ notAfter }, 'main 10'],
    [{ notAfter, profile: 'own' }, 'main 10'],
  ] as const) {
    const { pem } = await client.certificate([member], 'a.test', fields);
    assert.is(termsOf(new X509Certificate(pem)), expected, JSON.stringify(fields));
  }
});

test("an operator's options come first, then the renewed certificate, its profile and its CA", async () => {
  allowWarnings(
    'the renewal drops extended key usage',
    'the renewal drops key usage',
    'the renewal has another issuer',
    'the renewal is valid',
    'the renewal replaces CRL location',
    'the renewal replaces OCSP location',
  );
  for (const [created, renewed, ...expected] of [
    ['', '', 'main 50', 'main 50'],
    ['--days 10', '--ca lab', 'main 10', 'lab 40'],
    ['--ca lab --days 10', '', 'lab 10', 'lab 40'],
    ['--ca lab', '--profile own', 'lab 40', 'main 30'],
    ['--profile own --days 10', '', 'main 10', 'main 30'],
    ['--profile own', '--profile lab', 'main 30', 'lab 40'],
    ['--profile lab', '--days 20', 'lab 40', 'lab 20'],
  ]) {
    const [first, second] = [created, renewed].map((options) => options!.match(/\S+/g) ?? []);
    const old = await issue('cert', 'create', 'b.test', ...first!);
    const renewal = await issue('cert', 'renew', old.serialNumber, ...second!);
    assert.equal([old, renewal].map(termsOf), expected, `${created}, then ${renewed}`);
  }
});

test("a renewal's key has the type in --key-type, or else that of the old key", async () => {
  const old = await issue('cert', 'create', 'c.test', '--key-type', 'ec:P-384');
  const kept = await issue('cert', 'renew', old.serialNumber);
  const chosen = await issue('cert', 'renew', old.serialNumber, '--key-type', 'ec:P-521');
  assert.equal(
    [kept, chosen].map(({ publicKey }) => publicKey.asymmetricKeyDetails?.namedCurve),
    ['secp384r1', 'secp521r1'],
  );
});

test("--format takes precedence over the file's extension", () => {
  for (const [options, expected] of [
    [{}, 'pem'],
    [{ out: 'a.pfx' }, 'pkcs12'],
    [{ out: 'a.pfx', format: 'pkcs12-legacy' }, 'pkcs12-legacy'],
  ] as const) {
    assert.is(keyOptionsOf(new Map(Object.entries(options)), 'a.crt').format, expected);
  }
});

test('a subordinate CA gets the names in --name-constraints, or else those in the setting', async () => {
  for (const [options, expected] of [
    [[], ['test']],
    [['--name-constraints', 'sub.test'], ['sub.test']],
    [['--name-constraints', 'none'], []],
  ] as const) {
    const file = join(directory, `${files++}.csr`);
    const key = generateCaKey('ec:P-256', () => new Uint8Array());
    writeFileSync(file, makeCsr({ key, names: [], commonName: `Subordinate ${files}` }));
    const signed = await akamu('ca', 'sign', file, '--yes', '--json', ...options);
    assert.equal(JSON.parse(signed).nameConstraints, expected, `${options}`);
  }
});

test('eab list shows the profile in [policy.bindings], or else the one that a key was created with', async () => {
  const cases = subsets(['lab', 'own']);
  for (const [kid, sources] of cases.entries()) {
    await akamu(
      'eab',
      'create',
      '--kid',
      `key-${kid}`,
      ...(sources.includes('own') ? ['--profile', 'own'] : []),
    );
  }
  const bindings = cases.map((sources, kid) =>
    sources.includes('lab') ? `[policy.bindings.key-${kid}]\nprofile = "lab"\n` : '',
  );
  member.reload({ settings: SETTINGS + bindings.join('') });
  const listed = JSON.parse(await akamu('eab', 'list', '--json'));
  const items: { kid: string; profile: string | null }[] = listed.items;
  assert.equal(
    Object.fromEntries(items.map(({ kid, profile }) => [kid, profile])),
    Object.fromEntries(cases.map((sources, kid) => [`key-${kid}`, sources[0] ?? null])),
  );
});

test.run();
