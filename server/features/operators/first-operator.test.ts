// A new server gets its first operator through a link printed on the terminal, or a client
// certificate. Neither is offered once an operator exists.

import { hash, X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { done } from '../../../core/runtime/result.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unsyncedAfter } from '../../../io/testing/unsynced.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { parseConfig } from '../../config/testing/settings.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { Member } from '../../testing/member.ts';
import { root } from '../acme/validate/testing/device.ts';
import { operatorIssuer } from '../own-tls/operator-certificate.ts';
import { FirstLogin } from './first-login.ts';
import { type FirstOperatorOptions, welcomeFirstOperator } from './first-operator.ts';

let directory = '';
test.before.each(() => {
  directory = tempDir();
});

/** Returns the welcome message printed when `member` starts with this configuration. */
async function welcome(member: Member, text: string, isTerminal = true): Promise<string> {
  let printed = '';
  const print = (more: string): void => {
    printed += more;
  };
  const { engine, first, authority } = member;
  const { report } = member.audit;
  const issue = operatorIssuer(() => authority, engine.record);
  const options = { config: parseConfig(text), engine, first, report, issue };
  await welcomeFirstOperator({ ...options, print: isTerminal ? print : undefined });
  return printed;
}

test('the link is shown only on a terminal, on a node that has the data, until an operator exists', async () => {
  allowWarnings('login failed');
  const member = await Member.start({ directory, name: 'a' });
  try {
    const printed = await welcome(member, '');
    const [, secret = ''] =
      /http:\/\/127\.0\.0\.1:8081\/login#first=(\S{32})\n/.exec(printed) ?? [];
    assert.match(
      await welcome(member, '[admin]\nlisten_addr = "0.0.0.0:9000"\n'),
      /https:.*:9000\//,
    );
    assert.match(await welcome(member, '[admin]\nlisten_addr = "[::1]:9"\n'), 'http://[::1]:9/');
    assert.is(await welcome(member, '', false), '', 'nobody looks at it');
    assert.is(await welcome(member, '[log]\nformat = "json"\n'), '');
    const peers = '[admin]\nlisten_addr = "0.0.0.0:1"\n[gossip]\npeers = ["http://10.0.0.2:1"]\n';
    assert.is(await welcome(member, peers), '');
    const marked = `${peers}existing_cluster = true\n`;
    assert.match(await welcome(member, marked), '#first=');

    const login = async (first: string): Promise<number> => {
      const headers = { 'Content-Type': 'application/json' };
      const init = { method: 'POST', headers, body: JSON.stringify({ first }) };
      return (await fetch(`${member.url}/admin/session`, init)).status;
    };
    assert.is(await login(secret), 401, 'a later link has replaced it');
    const [, last = ''] = /#first=(\S+)/.exec(await welcome(member, '')) ?? [];
    assert.is(await login(last), 200);
    for (const text of ['', marked]) assert.is(await welcome(member, text), '');
  } finally {
    await member.close();
  }
});

test("the first administrator's certificate is written once, and authenticates them", async () => {
  const member = await Member.start({ directory, name: 'a' });
  const home = tempDir();
  const [cert, key] = [join(home, 'admin', 'cert.pem'), join(home, 'admin', 'key.pem')];
  const files = `bootstrap_operator_cert_file = "${cert}"\nbootstrap_operator_key_file = "${key}"\n`;
  const settings = `[admin]\nbootstrap_operator_name = "Jane Doe"\n${files}`;
  try {
    const unsynced = await unsyncedAfter(home, async () => {
      assert.is(await welcome(member, settings, false), '');
    });
    assert.equal(unsynced, []);
    const certificate = new X509Certificate(readFileSync(cert));
    assert.match(certificate.subject, 'CN=Jane Doe');
    assert.equal(certificate.keyUsage, ['1.3.6.1.5.5.7.3.2']);
    assert.is(statSync(key).mode & 0o777, 0o600);
    const view = member.engine.operator();
    if (view === 'stopped') throw new Error(view);
    const bytes = Buffer.from(certificate.fingerprint256.replaceAll(':', ''), 'hex');
    const [hash, serial] = [bytes.toString('base64url'), certificate.serialNumber.toLowerCase()];
    const proof = { kind: 'certificate', certificate: hash, serial } as const;
    const known = await view.command({ kind: 'identify', proof });
    assert.equal(known?.ok && [known.value.name, known.value.role], ['Jane Doe', 'administrator']);

    rmSync(cert);
    assert.is(await welcome(member, settings, false), '');
    assert.not.ok(existsSync(cert), 'there is an operator');
    assert.not.ok(existsSync(`${cert}.new`));
  } finally {
    await member.close();
  }
});

test('the certificate is kept, recorded and reported only if its operator is created', async () => {
  const { der } = root();
  const pem = toPem('CERTIFICATE', der);
  const [written, failed] = ['has a certificate', 'has no certificate'];
  for (const [existing, isCreated, steps, files] of [
    [undefined, true, ['create issued', 'record', written], ['cert.pem', 'key.pem']],
    [undefined, false, ['create issued'], []],
    [pem, true, [`create ${hash('sha256', der, 'base64url')}`, written], ['cert.pem']],
    [pem, false, [`create ${hash('sha256', der, 'base64url')}`], ['cert.pem']],
    ['not PEM', true, [failed], ['cert.pem']],
  ] as const) {
    const home = tempDir();
    if (existing !== undefined) writeFileSync(join(home, 'cert.pem'), existing);
    const seen: string[] = [];
    const command = async ({ certificate }: { certificate?: string }) => {
      if (certificate === undefined) return done({ access: 'allowed' });
      seen.push(`create ${certificate}`);
      return isCreated ? done({}) : undefined;
    };
    const paths = ['cert', 'key'].map(
      (name) => `bootstrap_operator_${name}_file = "${home}/${name}.pem"`,
    );
    await welcomeFirstOperator({
      config: parseConfig(`[admin]\n${paths.join('\n')}`),
      engine: {
        operator: () => ({ command }) as unknown as OperatorSide,
        unreadyReason: undefined,
      },
      issue: () => ({
        cert: pem,
        key: '',
        fingerprint: 'issued',
        record: () => seen.push('record'),
      }),
      report: ({ name }) => seen.push(name.replace(/.*administrator /, '')),
      first: new FirstLogin(),
      print: undefined,
    });
    assert.equal([seen, readdirSync(home).sort()], [steps, files]);
  }
});

test('the operators are read only once the node is ready', async () => {
  const reasons = ['joining', undefined];
  let printed = '';
  const command = async () => done({ access: reasons.length === 0 ? 'allowed' : 'unknown' });
  const engine = {
    operator: () => ({ command }),
    get unreadyReason() {
      return reasons.shift();
    },
  };
  const print = (text: string) => (printed += text);
  const options = { config: parseConfig(''), engine, first: new FirstLogin(), print };
  // Its timer does not keep the process alive.
  const alive = setInterval(() => {}, 1_000);
  await welcomeFirstOperator(options as unknown as FirstOperatorOptions).finally(() =>
    clearInterval(alive),
  );
  assert.match(printed, '#first=');
});

test.run();
