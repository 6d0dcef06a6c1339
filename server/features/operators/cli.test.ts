// `akamu operator …` against a running server, with and without access to the CA key.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toPem } from '../../../io/pki/pem.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { Context } from '../../cli/command.ts';
import { adminConfig, type CommandRun, runCommand } from '../../cli/testing/command.ts';
import { configText } from '../../testing/installation.ts';
import { Member } from '../../testing/member.ts';
import { certified, type Holder, root } from '../acme/validate/testing/device.ts';

const directory = tempDir();
let member: Member;
let config = '';

test.before(async () => {
  member = await Member.start({ directory, name: 'a' });
  config = join(directory, 'akamu.toml');
  const [key, cert] = ['key', 'cert'].map((name) => join(directory, 'ca', `${name}.pem`));
  const ca = `[[ca]]\nkey_file = "${key}"\ncert_file = "${cert}"\n`;
  writeFileSync(config, `${ca}[admin]\nlisten_addr = "127.0.0.1:${member.port}"\n`);
});
test.after(() => member.close());

/** On the host, where the key of the CA can be read. */
const akamu = (...args: string[]): Promise<CommandRun> => runCommand([...args, '--config', config]);
/** From another host, with credentials from the environment. */
const away = (env: Context['env'], ...args: string[]): Promise<CommandRun> =>
  runCommand(args, { env });

test("before the first operator, only commands with this node's secret work, except for ready", async () => {
  const port = `[admin]\nlisten_addr = "127.0.0.1:${member.port}"\n`;
  const other = tempDir();
  await (await Member.start({ directory: other, name: 'other' })).close();
  const ofOtherCa = join(other, 'akamu.toml');
  writeFileSync(ofOtherCa, configText(other, port));
  for (const [file, cause] of [
    [adminConfig(tempDir(), member.port), /this command cannot read the cluster secret/],
    [ofOtherCa, /the server does not accept the cluster secret that this command found/],
  ] as const) {
    const { code, err } = await runCommand(['cert', 'list', '--config', file]);
    assert.is(code, 1);
    assert.match(err, cause);
    assert.match(err, /run it in the server's directory, .* --token-file FILE/);
    assert.is((await runCommand(['ready', '--wait', '--config', file])).code, 0);
  }
  assert.is((await akamu('cert', 'list')).code, 0);
  assert.match(JSON.stringify(await akamu('operator', 'list')), 'no operators yet');
});

test('errors are reported before the server is contacted, or come with a fix', async () => {
  const wrong: [args: string[], code: number, said: RegExp][] = [
    [['operator', 'create'], 2, /missing argument NAME/],
    [
      ['operator', 'create', 'x', '--role', 'root'],
      2,
      /--role must be one of auditor, ca_ra, ca_op/,
    ],
    [['operator', 'create', 'x', '--role', 'admin'], 2, /did you mean "administrator"/],
    [['operator', 'role', 'x', '--role', 'admin'], 2, /did you mean "administrator"/],
    [['operator', 'token', 'x', '--days', '1', '--remove-certificate'], 2, /only to a new token/],
    [['operator', 'create', 'x', '--ca', 'old'], 1, /unknown CA "old"; use one of: main/],
    [['operator', 'role', 'x'], 2, /: nothing to change; pass --role ROLE, --ca IDS or both\n$/],
    [['operator', 'create', ' x'], 1, /invalid operator name; use 1 to 64 printable/],
    [['operator', 'disable', 'nobody'], 1, /operator not found; check .*: akamu operator/],
  ];
  for (const [args, code, expected] of wrong) {
    const outcome = await akamu(...args);
    assert.equal([outcome.code, outcome.out], [code, ''], args.join(' '));
    assert.match(outcome.err, expected);
  }
  assert.match((await akamu('operator', 'list')).out, /^no operators yet; create one with:/);
});

test('an operator is created, works remotely with a token, and is disabled', async () => {
  allowWarnings('access denied', 'login failed');
  const { code, out, err } = await akamu('operator', 'create', 'jane', '--role', 'administrator');
  assert.equal(
    [code, err],
    [0, 'Token for jane (administrator). Save it now: it will not be shown again.\n'],
  );
  assert.match(out, /^akamu_[\w-]{65}\n$/);

  const env = { AKAMU_SERVER: member.url, AKAMU_TOKEN: out };
  const created = await away(env, 'operator', 'create', 'ci', '--json');
  const ci = JSON.parse(created.out);
  assert.equal([ci.name, ci.role, ci.createdBy], ['ci', 'auditor', 'jane']);
  const asCi = { ...env, AKAMU_TOKEN: ci.token };
  const denied = await away(asCi, 'revoke', 'ab');
  assert.match(denied.err, /requires the ca_ra role, but ci has the auditor role; ask an admin/);

  assert.is((await akamu('operator', 'role', 'ci', '--role', 'ca_ra')).err, 'ci is now ca_ra\n');
  assert.match((await away(asCi, 'revoke', 'ab')).err, /certificate not found/);

  const limited = await akamu('operator', 'role', 'ci', '--ca', 'main');
  assert.is(limited.err, 'ci is now ca_ra for main\n');
  assert.match((await away(asCi, 'account', 'list')).err, /ci is restricted .* these CAs: main/);
  const raised = await akamu('operator', 'role', 'ci', '--role', 'administrator');
  assert.match(raised.err, /only the auditor and ca_ra roles can be restricted/);
  assert.is((await akamu('operator', 'role', 'ci', '--ca', '*')).err, 'ci is now ca_ra\n');

  const renewed = await akamu('operator', 'token', 'ci');
  assert.match((await away(asCi, 'revoke', 'ab')).err, /invalid or revoked credentials/);
  const anew = { ...env, AKAMU_TOKEN: renewed.out };
  assert.match((await away(anew, 'revoke', 'ab')).err, /certificate not found/);

  assert.is((await akamu('operator', 'disable', 'ci')).err, 'ci is now disabled\n');
  assert.match((await away(anew, 'revoke', 'ab')).err, /invalid or revoked credentials/);
  const { out: list } = await akamu('operator', 'list');
  assert.match(list, /^NAME +ROLE +STATUS +CREATED +CREATED BY\nci +ca_ra +disabled +\S+ +jane\n/);
  assert.is((await akamu('operator', 'delete', 'ci')).err, 'ci is now deleted\n');
  assert.not.match((await akamu('operator', 'list')).out, /^ci/m);
});

test("an operator's client certificate can be replaced and removed, and the token stays", async () => {
  const ca = root();
  const [old, renewed] = [certified(ca), certified(ca)];
  const fileOf = (...chain: readonly Holder[]): string => {
    const file = join(directory, 'client.pem');
    writeFileSync(file, chain.map(({ der }) => toPem('CERTIFICATE', der)).join(''));
    return file;
  };
  const answerTo = async ({ der, privateKey }: Holder): Promise<string> => {
    const key = privateKey.export({ type: 'pkcs8', format: 'pem' });
    const options = { cert: toPem('CERTIFICATE', der), key, rejectUnauthorized: false };
    const request = get(`https://127.0.0.1:${member.port}/admin/session`, options);
    return text(((await once(request, 'response')) as [IncomingMessage])[0]);
  };
  const token = (...args: string[]): Promise<CommandRun> => {
    return akamu('operator', 'token', 'bot', ...args);
  };
  const { out } = await akamu('operator', 'create', 'bot', '--certificate', fileOf(old));
  assert.match(await answerTo(renewed), 'akamu operator token NAME --certificate FILE');
  const expired = certified(ca, { notAfterMs: Date.UTC(2020, 0) });
  assert.match((await token('--certificate', fileOf(expired))).err, 'expired on 2020-01-01');
  assert.is((await token('--certificate', fileOf(renewed), '--remove-certificate')).code, 2);
  assert.match(await answerTo(old), '"name":"bot"');
  assert.match((await token('--certificate', fileOf(ca, renewed))).err, /^Replaced the client/);
  assert.match(await answerTo(renewed), '"name":"bot"');
  assert.match(await answerTo(old), 'authentication required');
  assert.match((await token('--remove-certificate')).err, /^Removed the client/);
  assert.match(await answerTo(renewed), 'authentication required');
  assert.is((await away({ AKAMU_SERVER: member.url, AKAMU_TOKEN: out }, 'audit', 'list')).code, 0);
});

test('notify test fails if there is no channel to test', async () => {
  const { code, err } = await akamu('notify', 'test');
  assert.is(code, 1);
  assert.match(err, 'no channels are configured');
});

test('no generated EAB key or key ID begins with a dash, as one in 64 random ones would', async () => {
  const token = (await akamu('operator', 'create', 'fleet', '--role', 'ca_ra')).out.trim();
  const headers = { 'Content-Type': 'application/json', Authorization: `Bearer ${token}` };
  const create = async (): Promise<void> => {
    const response = await fetch(`${member.url}/admin/eab`, { method: 'POST', headers });
    const { kid, secret } = (await response.json()) as { kid: string; secret: string };
    assert.match(`${kid} ${secret}`, /^\w[\w-]{11} \w[\w-]{42}$/);
  };
  for (let batch = 0; batch < 20; batch++) await Promise.all(Array.from({ length: 10 }, create));
});

test('a missing permission is reported before the confirmation prompt', async () => {
  allowWarnings('access denied');
  const { out } = await akamu('operator', 'create', 'eve', '--role', 'auditor');
  const env = { AKAMU_SERVER: member.url, AKAMU_TOKEN: out };
  const prompt = (question: string): Promise<string> => Promise.reject(new Error(question));
  for (const [minRole, ...args] of [
    ['ca_ra', 'cert', 'revoke', '--name', 'a.example'],
    ['ca_operations', 'recall', 'start', '--ca', 'main'],
  ]) {
    for (const more of [[], ['--yes']]) {
      const { code, err } = await runCommand([...args, ...more], { env, prompt });
      assert.equal([code, err.split('\n').length], [1, 2]);
      assert.match(err, `this requires the ${minRole} role, but eve has the auditor role`);
    }
  }
  const audit = await away(env, 'audit', 'list', '--text', 'eve refused');
  assert.match(audit.out, 'eve was denied the request POST /admin/revoke  role=auditor');
  assert.match(audit.out, 'eve was denied the request POST /admin/recalls/{recall}  role=auditor');
});

test('a wrong --server, or one without a token, gets an error with a fix', async () => {
  const urls: [url: string, said: RegExp][] = [
    ['node1', /--server is not a valid URL; use the https:/],
    ['http://node1:8081', /--server would send your token unencrypted; use the https:/],
    ['https://node1:8081', /requires an operator token; pass --token-file FILE or set AKAMU_TOKEN/],
  ];
  for (const [url, expected] of urls) {
    const outcome = await runCommand(['operator', 'list', '--server', url]).catch(String);
    assert.match(typeof outcome === 'string' ? outcome : outcome.err, expected);
  }
});

test('--grant can be repeated, and the list shows the grants', async () => {
  const grants = ['--grant', '*.Lab.test, b.test', '--grant', '10.0.0.0/24'];
  const shown = '*.lab.test, b.test, 10.0.0.0/24';
  assert.match((await akamu('eab', 'create', '--kid', 'lab', ...grants)).out, shown);
  assert.match(
    (await akamu('eab', 'list', '--limit', '500')).out,
    /^lab .*\n +grants \*\.lab\.test\n +grants b\.test$/m,
  );
  assert.match((await akamu('eab', 'create', '--grant', '*')).err, /invalid grant/);
  assert.match((await akamu('eab', 'create', '--profile', 'x')).err, /unknown profile "x"/);
});

test('the list shows every way in which an operator can log in', async () => {
  const certificate = ['--certificate', join(directory, 'ca', 'cert.pem')];
  for (const days of ['soon', '9999']) {
    assert.match((await akamu('operator', 'create', 'both', '--days', days)).err, /days.* must be/);
  }
  const { err } = await akamu('operator', 'create', 'both', '--days', '30', ...certificate);
  assert.match(err, /It expires on [\d-]+\.\nThey can also log in with their client certificate/);
  const list = async () => (await akamu('operator', 'list')).out;
  assert.match(
    await list(),
    /^both .*\n {2}token, expires [\d-]+\n {2}client certificate \w{16}$/m,
  );
  await akamu('operator', 'token', 'both', '--days', '0');
  assert.match(await list(), /^both .*\n {2}token, never expires$/m);
});

test.run();
