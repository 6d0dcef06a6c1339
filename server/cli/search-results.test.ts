// `akamu cert`, `account`, `order`, `eab create` and `stats` against a running server.

import { rejects } from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { shortSerial } from '../../core/lib/serial.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import type { Validator } from '../features/acme/validate/validator.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { Member } from '../testing/member.ts';
import type { Context } from './command.ts';
import { splitPhrase } from './layout.ts';
import { adminConfig, type CommandRun, runCommand } from './testing/command.ts';

const LONG_NAME = `${'long-'.repeat(11)}c.example.com`;

const directory = tempDir();
let member: Member;
let config = '';
let account = '';
let validation: Awaited<ReturnType<Validator['validate']>> = { ok: true };

test.before(async () => {
  member = await Member.start({ directory, name: 'a', validate: async () => validation });
  config = adminConfig(directory, member.port);
  const client = new AcmeClient();
  await client.register(member, { contact: ['mailto:\u202e&ops;@a.example'] });
  account = client.kid.split('/').at(-1)!;
  for (const name of ['a.example.com', 'b.example.com', LONG_NAME]) {
    await client.certificate([member], name);
  }
});
test.after(() => member.close());

const akamu = (...args: string[]): Promise<CommandRun> => runCommand([...args, '--config', config]);
const akamuWithPrompt = (prompt: Context['prompt'], ...args: string[]): Promise<CommandRun> => {
  return runCommand([...args, '--config', config], { prompt });
};

test('invalid search input is a usage error that suggests a fix', async () => {
  const wrong: [args: string[], said: RegExp][] = [
    [['cert', 'list', '--limit', '0'], /--limit must be a number from 1 to 10000/],
    [['cert', 'list', '--within', 'soon'], /--within must be a number of days/],
    [
      ['cert', 'list', '--state', 'good'],
      /--state must be one of valid, untrusted, expired, revoked/,
    ],
    [
      ['account', 'list', '--state', 'expired'],
      /--state must be one of valid, deactivated, revoked/,
    ],
    [['cert', 'revoke'], /select certificates with a filter, such as --exact-name/],
    [['cert', 'revoke', '--name', 'a', '--reason', 'none'], /not an RFC 5280 revocation reason/],
  ];
  for (const [args, expected] of wrong) {
    const { code, err, out } = await akamu(...args);
    assert.equal([code, out], [2, ''], args.join(' '));
    assert.match(err, expected);
  }
});

test('every option that takes days accepts 30d, and names its range', async () => {
  for (const line of [
    'cert list --within',
    'cert create x.example.com --dry-run --days',
    'cert prune --dry-run --retention',
    'recall start --name nobody --revoke-in',
    'operator token nobody --days',
    'ca sign missing.csr --days',
  ]) {
    const args = line.split(' ');
    const refused = await akamu(...args, '12h');
    assert.is(refused.code, 2, line);
    assert.match(refused.err, `${args.at(-1)} must be a number of days from `);
    assert.not.match((await akamu(...args, '30d')).err, 'number of days');
  }
  assert.match((await akamu('cert', 'list', '--within', '100d')).out, 'a.example.com');
  assert.is((await akamu('cert', 'list', '--within', '30d')).out, '');
});

test('certificates are listed one per line, and can be shown by serial prefix', async () => {
  const { out } = await akamu('cert', 'list');
  const [titles, ...rows] = out.trimEnd().split('\n');
  assert.match(titles!, /^SERIAL +EXPIRES +STATE +NAMES$/);
  assert.is(rows.length, 3);
  const found = await akamu('cert', 'list', '--name', 'a.ex*', '--limit', '1');
  const [serial = ''] = found.out.split('\n')[1]!.split(' ');
  const shown = await akamu('cert', 'show', serial.toUpperCase());
  assert.match(shown.out, /^names +a\.example\.com$/m);
  assert.match(shown.out, /-----BEGIN CERTIFICATE-----\n[\w+/=\n]+-----END CERTIFICATE-----\n$/);
  const { items, next } = JSON.parse((await akamu('cert', 'list', '--limit', '2', '--json')).out);
  assert.equal([items.length, typeof next], [2, 'string']);
  assert.match(
    (await akamu('cert', 'list', '--limit', '2')).err,
    /showing the first 2 results; use --limit/,
  );
  assert.is((await akamu('cert', 'list', '--name', 'nobody')).err, 'no results\n');
});

test('a certificate can be shown by its whole name, or by its file', async () => {
  const { out } = await akamu('cert', 'show', 'B.example.com', '--json');
  const { names, pem } = JSON.parse(out);
  assert.equal(names, ['b.example.com']);
  const file = join(directory, 'b.pem');
  writeFileSync(file, pem);
  assert.is((await akamu('cert', 'show', file, '--json')).out, out);
  const part = await akamu('cert', 'show', 'example.com');
  assert.is(part.code, 1);
  assert.match(part.err, 'is neither a file nor a name in a certificate');
});

test('a certificate is shown with its fingerprint, key type, usages and chain', async () => {
  const { out } = await akamu('cert', 'show', 'b.example.com');
  assert.not.match(out, /.{81}/);
  assert.match(out, /^key type +\w.*\nkey usages +digitalSignature.*\nEKUs +serverAuth/m);
  const { pem, chainPem } = JSON.parse(
    (await akamu('cert', 'show', 'b.example.com', '--json')).out,
  );
  assert.match(out.replace(/\s/g, ''), `fingerprint${new X509Certificate(pem).fingerprint256}`);
  assert.is(chainPem, pem + member.authority.chainPem);
});

test('a recalled certificate says when it will be revoked, until the recall ends', async () => {
  const which = ['--exact-name', 'a.example.com'];
  await akamu('recall', 'start', ...which, '--as', 'drill', '--revoke-in', '7d', '--yes');
  const [{ state, recall }] = JSON.parse(
    (await akamu('cert', 'list', ...which, '--json')).out,
  ).items;
  assert.is(state, 'valid');
  const fate = `to be revoked on ${new Date(recall.revokeMs).toISOString().slice(0, 10)}`;
  const output = async () =>
    (await akamu('cert', 'list', ...which)).out +
    (await akamu('cert', 'show', 'a.example.com')).out;
  const recalled = await output();
  assert.match(recalled, `recalled  a.example.com (${fate})`);
  assert.match(recalled, new RegExp(`^recalled +as drill, ${fate} `, 'm'));
  await akamu('recall', 'end', 'drill');
  assert.not.match(await output(), 'recalled');
});

test('lists fit a terminal of 80 columns, and never cut off a name', async () => {
  for (const noun of ['cert', 'order', 'audit']) {
    const { out } = await runCommand([noun, 'list', '--config', config], { isTerminal: true });
    assert.not.match(out, /.{81}/);
    assert.match(out, LONG_NAME);
    assert.match((await akamu(noun, 'list')).out, LONG_NAME);
  }
  const names = `names="${Array(9).fill(LONG_NAME).join(',')}"`;
  assert.not.match(splitPhrase(names, 80).join('\n'), /.{81}/);
});

test('client-supplied text is escaped in accounts and orders', async () => {
  const accounts = await akamu('account', 'list', '--contact', '&OPS');
  assert.match(accounts.out, new RegExp(`^${account} +\\S+ +valid +\uFFFD&ops;@a\\.example$`, 'm'));
  const page = await akamu('account', 'show', account);
  const command = `akamu cert list --account ${account}`;
  assert.match(page.out, new RegExp(`^certificates {2}3 valid\nlist them {5}${command}$`, 'm'));
  const orders = await akamu('order', 'list', '--name', 'b.example');
  const [id = ''] = orders.out.split('\n')[1]!.split(' ');
  const shown = await akamu('order', 'show', id);
  assert.match(shown.out, /^validation {3}b\.example\.com is valid/m, shown.out + shown.err);
});

test('bulk revocation needs a preview first, and happens only once', async () => {
  allowWarnings('only a partial match');
  const which = ['cert', 'revoke', '--name', 'example.com', '--reason', 'superseded'];
  const silent = await akamu(...which);
  assert.equal([silent.code, silent.out], [1, '']);
  assert.match(silent.err, /no terminal to confirm on; pass --yes/);
  const questions: string[] = [];
  const refuse = async (question: string): Promise<string> => {
    questions.push(question);
    return 'y';
  };
  assert.match(
    (await akamuWithPrompt(refuse, ...which)).err,
    /nothing was revoked: .* word "yes" to confirm\n$/,
  );
  assert.equal(questions, ['Permanently revoke 3 certificates? Type yes to confirm: ']);
  assert.is((await akamu('cert', 'list', '--state', 'revoked')).out, '');
  const done = await akamuWithPrompt(async () => 'yes', ...which, '--json');
  assert.equal([done.code, JSON.parse(done.out).revoked.length], [0, 3], done.err);
  assert.match(done.err, /\n3 certificates revoked\n$/);
  assert.match(
    (await akamu(...which, '--yes')).err,
    /no valid certificates match; nothing to revoke/,
  );
  assert.match((await akamu('stats')).out, /^0 valid certificates, 1 account\n/);
});

test('--state renewed selects the certificates that the list shows as renewed', async () => {
  const client = new AcmeClient();
  await client.register(member);
  await client.certificate([member], 'twice.test');
  // A renewal must expire later, and expiry is counted in seconds.
  await sleep(1100);
  await client.certificate([member], 'twice.test');
  const { out } = await akamu('cert', 'list', '--state', 'renewed', '--limit', '1');
  assert.match(out, /^SERIAL.*\n.* renewed +twice\.test\n$/);
  assert.match((await akamu('cert', 'list', '--state', 'valid')).out, / valid .*\n.* renewed /);
  const target = '/admin/certs?state=renewed&total=true&after=1.a';
  const response = await fetch(member.url + target, { headers: member.asHost('GET', target) });
  assert.match(await response.text(), '"total":{"count":1,');
});

test("on a terminal, a failed order's names stay in its row, and the reason goes below", async () => {
  const client = new AcmeClient();
  await client.register(member);
  validation = { ok: false, problem: 'connection', detail: 'connection refused' };
  await rejects(client.certificate([member], 'failed.example.com'));
  const list = ['order', 'list', '--name', 'failed', '--config', config];
  const { out } = await runCommand(list, { isTerminal: true });
  assert.match(out, / invalid +failed\.example\.com\n {2}reason: \w.*\n$/);
  assert.match((await runCommand(list)).out, / invalid +\(connection\) failed\.example\.com\n$/);
});

test('a wide terminal keeps long names in their row', async () => {
  const widths = { print: 160, stderr: 160 };
  const { out } = await runCommand(['order', 'list', '--config', config], { widths });
  assert.match(out, new RegExp(` valid +${LONG_NAME}`));
});

test('an EAB key is created, shown once, and listed without its secret', async () => {
  const created = await akamu('eab', 'create', '--kid', 'fleet', '--shared');
  assert.match(created.out, /^key ID {4}fleet\nHMAC key {2}[\w-]{43}\n$/);
  assert.match(created.err, /any number of accounts, on any node/);
  const [, secret = ''] = /^HMAC key {2}(.*)$/m.exec(created.out)!;
  const { out } = await akamu('eab', 'list');
  assert.match(out, /^fleet +\S+ +shared$/m);
  assert.not.match(out + member.lines.join(), secret);
  assert.match((await akamu('eab', 'create', '--kid', 'fleet')).err, /exists; choose another/);
});

test('a new EAB key comes with a certbot command, for the console to show', async () => {
  const { out } = await akamu('eab', 'create', '--kid', 'web$1', '--json');
  const { secret, certbotCommand } = JSON.parse(out);
  assert.match(certbotCommand, "--eab-kid 'web$1'");
  assert.match(certbotCommand, new RegExp(`--eab-hmac-key[ =]${secret} `));
});

test('a long identifier truncates neither its own line nor the others', async () => {
  const kid = `fleet-${'x'.repeat(100)}`;
  for (const each of ['short', kid]) await akamu('eab', 'create', '--kid', each);
  const { out } = await akamu('eab', 'list');
  assert.match(out, new RegExp(`^${kid}  \\S+  free$`, 'm'));
  assert.match(out, /^short +\S+ +free$/m);
  const long = out.split('\n').filter((line) => line.length > 80);
  assert.is(long.length, 1, out);
});

test('the effective configuration is printed as TOML that can be loaded again', async () => {
  assert.match((await akamu('config', 'show')).out, /^base_url = "https:\/\/acme\.test"$/m);
});

test('serial numbers assigned by the log are distinguishable in a list', () => {
  assert.is(shortSerial('01000000000009'), '01000000000009');
  assert.is(shortSerial('0123456789abcdef'.repeat(2)), '0123456789ab');
});

test.run();
