// Revoking and recalling by name, against a running server.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import type { Context } from '../../../cli/command.ts';
import { adminConfig, type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { Member } from '../../../testing/member.ts';
import type { CertificateItem } from '../../certificates/queries/certificates.ts';
import { printSelected } from './preview.ts';

const COMMANDS = ['cert revoke --yes', 'recall start --yes'];

const directory = tempDir();
let member: Member;

test.before(async () => {
  member = await Member.start({ directory, name: 'a' });
  const client = new AcmeClient();
  await client.register(member);
  for (const name of ['ann.test', 'joann.test']) await client.certificate([member], name);
});
test.after(() => member.close());

function akamu(line: string, value: string): Promise<CommandRun> {
  const file = adminConfig(directory, member.port);
  return runCommand([...line.split(' '), value, '--config', file]);
}

function previewOf(...parts: readonly Partial<CertificateItem>[]): string {
  let output = '';
  const stderr = (text: string): void => void (output += text);
  const items = parts.map((part) => ({ serial: '01', notAfterMs: 0, state: 'valid', ...part }));
  printSelected({ stderr } as Context, items as CertificateItem[]);
  return output;
}

test('names from a node cannot inject terminal escapes into the confirmation prompt', () => {
  assert.match(previewOf({ names: ['a\x1b[2Jb\n'] }), 'a\uFFFD[2Jb\uFFFD');
});

test("the preview marks Akamu's own certificates", () => {
  const names = ['ca.example'];
  const output = previewOf({ names, account: 'server' }, { names, account: 'a1' });
  assert.match(output, /ca\.example \(Akamu's own\)\n.* ca\.example\n$/);
});

test('a blank filter or a second name is refused', async () => {
  for (const command of ['cert list', 'order list'])
    assert.is((await akamu(`${command} --name`, ' ')).code, 2, command);
  for (const command of COMMANDS) {
    for (const option of ['--name', '--exact-name']) {
      for (const blank of ['', ' \t', '\u200b', '\u3164']) {
        assert.is((await akamu(`${command} ${option}`, blank)).code, 2);
      }
      assert.is((await akamu(`${command} --exact-name ann.test ${option}`, 'jo')).code, 2);
    }
    assert.match((await akamu(`${command} --account`, ' ')).err, '--account is blank');
  }
  for (const path of ['certs?exactName=', 'certs?name=%20', 'orders?exactName=']) {
    assert.match(await (await member.admin(`/admin/${path}`)).text(), 'is blank');
  }
});

test('a type without a name is refused', async () => {
  for (const bare of ['dns:', 'DNS: ', 'email:\u200b', 'CN=" "']) {
    for (const line of [
      'cert revoke --yes --name',
      'recall start --yes --exact-name',
      'cert list --name',
      'order list --exact-name',
    ]) {
      const { code, err } = await akamu(line, bare);
      assert.equal([code, err.includes('has a type but no name')], [2, true], err);
    }
    const response = await member.admin(`/admin/orders?name=${encodeURIComponent(bare)}`);
    assert.match(await response.text(), 'has a type but no name');
  }
});

test('an unknown exact name fails with suggestions', async () => {
  for (const command of COMMANDS) {
    const { code, err } = await akamu(`${command} --exact-name`, 'an.test');
    assert.is(code, 1);
    assert.match(err, /no certificate has the name "an.test".*\s+--exact-name ann.test\n/);
  }
});

test('a filter that matches nothing at all fails, unless its account exists', async () => {
  for (const [option, value] of [
    ['--name', 'an.test'],
    ['--serial', 'abcdef012345'],
    ['--account', 'unknown'],
    ['--key', 'a'.repeat(43)],
    ['--ca', 'typo'],
  ] as const) {
    const { code, err } = await akamu(`cert revoke --yes ${option}`, value);
    assert.equal([code, err.includes(`no certificate matches ${option}`)], [1, true], err);
  }
  await new AcmeClient().register(member);
  const { items } = JSON.parse((await akamu('account list', '--json')).out);
  assert.is(items.length, 2);
  for (const { id } of items) {
    const { code, err } = await akamu('cert revoke --source manual --yes', `--account=${id}`);
    assert.is(code, 0, err);
  }
});

test('a dry run names the certificates, and revokes none', async () => {
  allowWarnings('only a partial match');
  const plan = async (line: string, value: string) =>
    JSON.parse((await akamu(`cert revoke --dry-run --yes --json${line}`, value)).out).revoked;
  const serials = await plan(' --name', 'ann.test');
  assert.is(serials.length, 2);
  assert.equal(await plan('', serials[0]), [serials[0]]);
  assert.equal(await plan(' --name', 'ann.test'), serials);
  assert.is((await akamu('cert revoke --dry-run', 'ab'.repeat(16))).code, 1);
  assert.is((await akamu('cert revoke --dry-run --without-certificate --ca main', 'ab')).code, 2);
});

test('the preview marks partial matches, and warns of what is narrowly missed', async () => {
  allowWarnings('only a partial match', 'valid certificate with this name');
  for (const command of ['cert revoke', 'recall start']) {
    const { err } = await akamu(`${command} --name`, 'ann.test');
    assert.match(err, / joann.test \(partial match\)\n.* ann.test\n.* 1 of 2 certificates/);
  }
  for (const [options, name] of [
    ['--name', 'ann.test.'],
    ['--source manual --exact-name', 'ann.test'],
  ] as const) {
    assert.match((await akamu(`cert revoke ${options}`, name)).err, /not selected: 1 .*\n.* ann/);
  }
});

test('cert show accepts the same spellings as --exact-name', async () => {
  assert.match((await akamu('cert show', 'ANN.test.')).out, /^names +ann.test$/m);
  assert.is((await akamu('cert show', 'nn.test')).code, 1);
});

test('an exact name revokes only its holder, can be repeated, and is in the audit log', async () => {
  for (const count of [1, 0]) {
    const { code, out, err } = await akamu('cert revoke --yes --json --exact-name', 'ANN.test');
    assert.equal([code, JSON.parse(out).revoked.length], [0, count]);
    assert.not.match(err, 'warning');
  }
  assert.match((await akamu('cert list --state', 'valid')).out, 'joann.test');
  assert.match((await akamu('order list --exact-name', 'ANN.test.')).out, /^ID.*\n.* ann.test\n$/);
  const { out } = await akamu('audit list --text', 'ann.test');
  assert.match(out, /revoked certificate \w+ for ann.test/);
});

test.run();
