// A new server gets its first operator through a link printed on the terminal, or a client
// certificate. Neither is offered once an operator exists.

import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unsyncedAfter } from '../../../io/testing/unsynced.ts';
import type { Config } from '../../config/config.ts';
import { readConfig } from '../../testing/config.ts';
import { Member } from '../../testing/member.ts';
import { operatorIssuer } from '../own-tls/operator-certificate.ts';
import { welcomeFirstOperator } from './first-operator.ts';

let directory = '';
test.before.each(() => {
  directory = tempDir();
});

function configOf(text: string): Config {
  const read = readConfig(text, 'test');
  if (!read.ok) throw new Error(JSON.stringify(read.errors));
  return read.config;
}

/** Returns the welcome message printed when `member` starts with this configuration. */
async function welcome(member: Member, text: string, isTerminal = true): Promise<string> {
  let printed = '';
  const print = (more: string): void => {
    printed += more;
  };
  const { engine, first, authority } = member;
  const { report } = member.audit;
  const issue = operatorIssuer(() => authority, engine.record);
  const options = { config: configOf(text), engine, first, report, issue };
  await welcomeFirstOperator({ ...options, print: isTerminal ? print : undefined });
  return printed;
}

test('the link is shown only on a terminal, on a node that has the data, until an operator exists', async () => {
  const member = await Member.start({ directory, name: 'a' });
  try {
    const printed = await welcome(member, '');
    const [, secret = ''] =
      /http:\/\/127\.0\.0\.1:8081\/login#first=(\S{32})\n/.exec(printed) ?? [];
    assert.match(
      await welcome(member, '[admin]\nlisten_addr = "0.0.0.0:9000"\n'),
      /https:.*:9000\//,
    );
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

test.run();
