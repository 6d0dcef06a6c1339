// `akamu revoke`, `akamu account deactivate` and `akamu eab revoke` against a running server.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { shellWord } from '../../../../io/printable.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { adminConfig, type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { Member } from '../../../testing/member.ts';

const PROFILE = `[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.people]
description = "People"
eku = ["client_auth"]
allowed_accounts = ["manual"]
allowed_identifiers = ["cn:.+"]`;

const directory = tempDir();
let member: Member;

test.before(async () => {
  member = await Member.start({ directory, name: 'a', settings: PROFILE });
});
test.after(() => member.close());

async function akamuAt(port: number, args: readonly string[]): Promise<CommandRun> {
  const file = adminConfig(directory, port);
  return runCommand([...args, '--config', file]);
}

const akamu = (...args: string[]): Promise<CommandRun> => akamuAt(member.port, args);

async function issue(out: string, ...args: string[]): Promise<string> {
  const options = ['--key-type', 'ec:P-256', '--out', join(directory, out), '--json'];
  const run = await akamu('cert', ...args, ...options);
  assert.is(run.code, 0, run.err);
  return JSON.parse(run.out).serial;
}

const review = async (flag: string) => (await akamu('cert', 'vouch', '--index-lines', flag)).out;

/** Returns the common names in the lines that need a decision. */
async function importLines(...lines: string[]): Promise<readonly string[]> {
  const file = join(directory, 'index.txt');
  writeFileSync(file, `${lines.join('\n').replaceAll(' ', '\t')}\n`);
  const { code, err } = await akamu('cert', 'import', file);
  assert.is(code, 0, err);
  return (await review('--dry-run')).match(/CN=\w+/g) ?? [];
}

test('invalid values are usage errors that list the valid ones', async () => {
  const wrong: [args: string[], said: RegExp][] = [
    [['revoke'], /missing argument SERIAL: Serial number in hex/],
    [['revoke', 'xyz'], /SERIAL must be a hex number of at most 20 bytes; .* openssl x509 -serial/],
    [['revoke', 'ab'.repeat(21)], /SERIAL must be a hex/],
    [['revoke', 'ab', '--reason', 'keycompromized'], /did you mean keyCompromise\?/],
    [
      ['revoke', 'ab', '--reason', '8'],
      /not an RFC 5280 revocation reason\nReasons: 0 unspecified, 1 key/,
    ],
    [['revoke', 'ab', '--reason', '-1'], /not an RFC 5280 revocation reason/],
    [['revoke', 'ab', '--without-certificate'], /needs --ca/],
    [['revoke', 'ab', '--ca', 'main'], /--ca needs --without-certificate/],
    [['revoke', 'a.pem', '--without-certificate', '--ca', 'main'], /not a file/],
    [['cert', 'revoke', '--without-certificate', '--ca', 'main', '--yes'], /needs a serial/],
    [['cert', 'revoke', 'ab', '--without-certificate', '--name', 'a'], /not both/],
    [['cert', 'revoke', 'ann'], /akamu cert revoke --exact-name ann/],
    [['account', 'deactivate'], /argument ID: Account ID \(the last part of the account URL\)/],
    [['account', 'deactivated', 'x'], /did you mean "deactivate"\?/],
    [['eab'], /akamu eab: error: missing command/],
    [['eab', 'revoke'], /missing argument KID/],
  ];
  for (const [args, expected] of wrong) {
    const { code, err, out } = await akamu(...args);
    assert.equal([code, out], [2, ''], args.join(' '));
    assert.match(err, expected);
  }
});

test('a server rejection is printed with the fix, and the exit code is 1', async () => {
  const refused: [args: string[], said: RegExp][] = [
    [['revoke', 'ab'], /^akamu revoke: error: certificate not found; .* akamu cert list/],
    [
      ['account', 'deactivate', 'no/body'],
      /^akamu account deactivate: error: .*; use the last part/,
    ],
    [
      ['account', 'deactivate', 'nobody'],
      /account not found; check the ID with: akamu account list/,
    ],
    [['eab', 'revoke', '100%'], /EAB key not found; check the key ID with: akamu eab list/],
  ];
  for (const [args, expected] of refused) {
    const { code, err, out } = await akamu(...args);
    assert.equal([code, out], [1, ''], args.join(' '));
    assert.match(err, expected);
  }
  const { code, err } = await akamuAt(await freeStablePort(), ['revoke', 'ab']);
  assert.is(code, 1);
  assert.match(err, /akamu serve --config/);
});

test("a serial number is accepted in any tool's format, and a reason by name or number", async () => {
  const client = new AcmeClient();
  await client.register(member);
  const { url } = await client.certificate([member], 'a.example.com');
  const serial = url.split(/[/?]/)[5]!;
  const colons = serial.toUpperCase().replace(/..(?=.)/g, '$&:');
  const first = await akamu('revoke', colons, '--reason', 'KEYCOMPROMISE');
  assert.is(first.code, 0, first.err);
  const since = /^\S+ \(a\.example\.com\) is revoked as of \S+Z, reason keyCompromise\n$/;
  assert.match(first.err, since);
  assert.ok(first.err.startsWith(serial));
  const blanks = colons.replaceAll(':', ' ');
  for (const text of [`serial=${serial}`, `00${serial}`, serial.replace(/^0/, ''), blanks]) {
    const again = await akamu('revoke', text, '--reason=4', '--json');
    assert.equal([again.code, again.err], [0, '']);
    const { reason, changed } = JSON.parse(again.out);
    assert.equal([reason, changed], [1, false]);
  }
  const output = await akamu('revoke', serial);
  assert.match(output.err, /keyCompromise \(no change\)\n$/);
});

test("a revocation lists the holder's other valid certificates, with commands that revoke them", async () => {
  const first = await issue('first.crt', 'create', 'nas.example.com');
  const second = await issue('second.crt', 'renew', first);
  const third = await issue('third.crt', 'renew', second);
  const { err } = await akamu('revoke', second);
  assert.match(
    err,
    new RegExp(`2 other valid certificates:\n  ${first}  older.*\n  ${third}  newer`),
  );
  assert.ok(err.endsWith(`  akamu revoke ${first}\n  akamu revoke ${third}\n`), err);
  const { sameHolder } = JSON.parse((await akamu('revoke', first, '--json')).out);
  assert.equal([sameHolder.items.length, sameHolder.items[0].serial], [1, third]);
  assert.not.match((await akamu('revoke', third)).err, 'other');
});

test('a serial prefix as long as lists show is accepted, but a shorter one is not', async () => {
  const client = new AcmeClient();
  await client.register(member);
  const { url } = await client.certificate([member], 'b.example.com');
  const serial = url.split(/[/?]/)[5]!;
  const short = await akamu('revoke', serial.slice(0, 11));
  assert.is(short.code, 1);
  assert.match(short.err, /certificate not found.*at least its first 12 digits/);
  const wrong = serial.slice(0, 12).replace(/.$/, (digit) => (digit === '0' ? '1' : '0'));
  assert.match((await akamu('revoke', wrong)).err, /certificate not found/);
  for (const length of [12, 13, 29]) {
    const { code, err } = await akamu('revoke', serial.slice(0, length).toUpperCase());
    assert.is(code, 0, err);
    assert.ok(err.startsWith(`${serial} (b.example.com) is revoked`), err);
  }
});

test('a file that is named like a serial number never selects another certificate', async () => {
  const client = new AcmeClient();
  await client.register(member);
  const shown = async (text: string) =>
    JSON.parse((await akamu('cert', 'show', text, '--json')).out);
  for (const name of ['c.example.com', 'd.example.com']) await client.certificate([member], name);
  const inFile = await shown('c.example.com');
  const other = await shown('d.example.com');
  const start = process.cwd();
  process.chdir(directory);
  try {
    for (const name of [other.serial, inFile.serial, 'ada']) writeFileSync(name, inFile.pem);
    for (const command of [['revoke'], ['cert', 'renew'], ['cert', 'show']]) {
      const { code, err } = await akamu(...command, other.serial);
      assert.is(code, 2, err);
      assert.match(err, `give ./${other.serial} for the file, or 0x${other.serial} for`);
    }
    for (const text of ['ada', inFile.serial, `./${other.serial}`])
      assert.match((await akamu('revoke', text)).err, '(c.example.com) is revoked');
    assert.is((await shown(`0x${other.serial}`)).state, 'valid');
    writeFileSync(other.serial, 'notes about this certificate');
    assert.match((await akamu('revoke', other.serial)).err, '(d.example.com) is revoked');
  } finally {
    process.chdir(start);
  }
});

test('a line of index.txt without a certificate is revoked as advised, or vouched for', async () => {
  allowWarnings(
    'lists valid certificates whose files',
    'revocations without a certificate',
    'the key is not blocked unless you',
  );
  const lines = [
    'V 490101000000Z  0A unknown /CN=leaver',
    'V 490101000000Z  0B unknown /CN=stayer',
    'V 200101000000Z  0C unknown /CN=expired',
  ];
  assert.equal(await importLines(...lines), ['CN=leaver', 'CN=stayer']);
  const { err } = await akamu('revoke', '0x000A', '--reason', '1');
  const revoked = await akamu(.../run: akamu (.*)/.exec(err)![1]!.replace('CA', 'main').split(' '));
  assert.match(revoked.err, /not blocked.*0a \(\/CN=leaver\) is revoked .* keyCompromise/s);
  assert.match((await akamu('audit', 'list', '--json')).out, 'CN=leaver');
  await akamu('cert', 'vouch', '--yes');
  assert.match(await review('--yes'), /^0b \/CN=stayer\n.*\n$/);
  assert.equal(await importLines(...lines), []);
  const withdrawn = 'R 490101000000Z 240101000000Z 0B unknown /CN=stayer';
  assert.equal(await importLines(withdrawn), ['CN=stayer']);
  assert.equal(await importLines(...lines), ['CN=stayer']);
});

test('a hold in index.txt is a revocation, and is reported if its certificate is missing', async () => {
  allowWarnings('revocations without a certificate');
  const serial = await issue('held.crt', 'create', 'held.example.com');
  const { notAfterMs } = JSON.parse((await akamu('cert', 'show', serial, '--json')).out);
  const expiry = new Date(notAfterMs).toISOString().replace(/^20|[-T:]|\.\d+/g, '');
  const rest = `${serial} unknown /CN=held.example.com`;
  const held = await importLines(`R ${expiry} 240101000000Z,certificateHold ${rest}`);
  assert.not.ok(held.includes('CN=held'));
  await importLines(`V ${expiry}  ${rest}`);
  assert.match((await akamu('cert', 'show', serial)).out, /revoked since 2024.*certificateHold/);
  const lost = await importLines('S 490101000000Z  0D unknown /CN=suspended');
  assert.ok(lost.includes('CN=suspended'));
  await review('--yes');
});

test('revoking by name points to lost certificates, even those that were vouched for', async () => {
  allowWarnings('lists valid certificates whose files', 'with this name that only index.txt');
  await importLines(
    'V 490101000000Z  1A unknown /CN=J\\xC3\\xBCrgen/O=Example',
    'V 490101000000Z  1B unknown /CN=J\\xC3\\x83\\xC2\\xBCrgen',
    'V 490101000000Z  1C unknown /CN=J\\xC3\\xBCrgens',
  );
  await review('--yes');
  const advice = async () => {
    const { err } = await akamu('cert', 'revoke', '--exact-name', 'jürgen', '--reason', '4');
    return err.match(/(?<=akamu )revoke .* superseded/g) ?? [];
  };
  for (const command of await advice())
    assert.match(
      (await akamu('cert', ...command.replace('CA', 'main').split(' '))).err,
      /^1[ab] \(\/CN=Jürgen/,
    );
  assert.equal(await advice(), []);
  const { out } = await akamu('audit', 'list', '--text', 'Jürgen');
  assert.is(out.match(/revoked certificate/g)?.length, 2);
});

test('a serial number that nothing confirms is revoked with a warning', async () => {
  allowWarnings('no certificate or line of index.txt');
  const { code, err } = await akamu('revoke', '2f', '--without-certificate', '--ca', 'main');
  assert.is(code, 0);
  assert.match(err, 'check it for typos');
});

test('a name that is also a hex number is not taken for a serial number', async () => {
  const other = await issue('other.crt', 'create', 'other.example.com');
  const name = other.slice(0, 11);
  const serial = await issue('hex.crt', 'create', '--common-name', name, '--profile', 'people');
  assert.match((await akamu('cert', 'show', name)).out, serial);
  const { err } = await akamu('revoke', name);
  assert.ok(err.endsWith(`akamu cert revoke --exact-name ${name}\n`), err);
});

test('a missed renewal is dismissed by revoking the expired certificate', async () => {
  allowWarnings('the clock jumped');
  const realNow = Date.now;
  let days = 0;
  Date.now = () => realNow() + days * DAY_MS;
  const alone = await Member.start({ directory, name: 'missed' });
  const missed = (...args: string[]) =>
    akamuAt(alone.port, ['cert', ...args, '--renewal', 'missed']);
  try {
    const client = new AcmeClient();
    await client.register(alone);
    await client.certificate([alone], 'retired.example.com');
    days = 81;
    assert.match((await missed('list')).out, /expired +retired\.example\.com/);
    assert.match((await akamuAt(alone.port, ['stats'])).out, /^1 expired unrenewed .* missed$/m);
    assert.match((await missed('revoke', '--yes')).err, '1 certificate revoked');
    assert.is((await missed('list')).out, '');
  } finally {
    Date.now = realNow;
    await alone.close();
  }
});

test('an account is deactivated once', async () => {
  const client = new AcmeClient();
  await client.register(member);
  const account = client.kid.split('/').at(-1)!;
  const first = await akamu('account', 'deactivate', account);
  assert.equal(first, { code: 0, out: '', err: `account ${account} is deactivated\n` });
  const again = await akamu('account', 'deactivate', account, '--json');
  assert.equal(JSON.parse(again.out), { account, status: 'deactivated', changed: false });
});

test('an external account key is revoked, whatever its identifier', async () => {
  const kid = 'a/b+c=%?#';
  const port = await freeStablePort();
  const settings = `[server.eab_keys]\n"${kid}" = "${'A'.repeat(43)}"`;
  const alone = await Member.start({ directory, name: 'eab', port, settings });
  try {
    const first = await akamuAt(port, ['eab', 'revoke', kid]);
    const expected = `EAB key ${kid} is revoked\naccounts registered with it stay active, without any grants; to find them, run: akamu account list --eab-key ${shellWord(kid)}\n`;
    assert.equal(first, { code: 0, out: '', err: expected });
    const again = await akamuAt(port, ['eab', 'revoke', kid, '--json']);
    const stands = { kid, status: 'revoked', usedBy: null, changed: false };
    assert.equal(JSON.parse(again.out), stands);
  } finally {
    await alone.close();
  }
});

test.run();
