// `akamu ca renew` with the server stopped, and `akamu ca root-list` with it running.

import { randomBytes, X509Certificate } from 'node:crypto';
import { cpSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import type { OpenedCa } from '../../../ca/ca.ts';
import { openCa } from '../../../ca/testing/open-ca.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { Member } from '../../../testing/member.ts';

const directory = tempDir();
const at = (name: string): string => join(directory, name);

const NAMES = { id: 'main', keyType: 'ec:P-256', commonName: 'CA' } as const;
const TIMES = { validityDays: 90, caValidityYears: 10 };
const YEAR_MS = 365.25 * 86_400_000;

/** Opens or creates the CA with these files, as of this many years ago. */
function open(keyFile: string, certFile: string, yearsAgo: number): OpenedCa {
  const random = (length: number): Uint8Array => new Uint8Array(randomBytes(length));
  const nowMs = Date.now() - yearsAgo * YEAR_MS;
  return openCa(
    { ...NAMES, ...TIMES, keyFile: at(keyFile), certFile: at(certFile) },
    { nowMs, random },
  );
}

function renew(keyFile: string, certFile: string, ...more: string[]): Promise<CommandRun> {
  const config = `[admin]\nlisten_addr = "unix:${at('none.sock')}"
[ca]\nkey_file = "${at(keyFile)}"\ncert_file = "${at(certFile)}"\n`;
  writeFileSync(at('akamu.toml'), config);
  return runCommand(['ca', 'renew', '--config', at('akamu.toml'), ...more]);
}

test('a key in the same file as its certificate survives a renewal', async () => {
  const created = open('key.pem', 'cert.pem', 1);
  const both = ['key.pem', 'cert.pem'].map((name) => readFileSync(at(name), 'utf8')).join('');
  writeFileSync(at('both.pem'), both, { mode: 0o600 });
  const renewed = await renew('both.pem', 'both.pem');
  assert.is(renewed.code, 0, renewed.err);
  assert.is(statSync(at('both.pem')).mode & 0o777, 0o600);
  const again = open('both.pem', 'both.pem', 0);
  assert.ok(again.expiresMs > created.expiresMs);
  assert.is(again.rootPem, created.rootPem);
});

test("a renewed root replaces the old one, not another CA's", async () => {
  const old = open('old/key.pem', 'old/cert.pem', 19);
  for (const name of ['key', 'cert']) cpSync(at(`old/${name}.pem`), at(`guest-${name}.pem`));
  const host = readFileSync(at('root.pem'), 'utf8');
  const rootKey = ['--root-key', at('old/root-key.pem')];
  const guest = await renew('guest-key.pem', 'guest-cert.pem', ...rootKey);
  assert.match(guest.out, 'the root certificate was renewed too');
  assert.is(readFileSync(at('root.pem'), 'utf8'), host);
  assert.is((await renew('old/key.pem', 'old/cert.pem')).code, 0);
  const root = readFileSync(at('old/root.pem'), 'utf8');
  assert.is.not(root, old.rootPem);
  assert.is(open('old/key.pem', 'old/cert.pem', 0).rootPem, root);
});

test('an issuing certificate is revoked by serial prefix, and an unknown one is reported', async () => {
  allowWarnings(
    'not a known intermediate certificate',
    'this stops CA main from issuing',
    'ca-revoked',
    'intermediate revoked',
  );
  const member = await Member.start({ directory: at('running'), name: 'a' });
  const files = join(at('running'), 'ca');
  writeFileSync(
    at('running.toml'),
    `[admin]\nlisten_addr = "127.0.0.1:${member.port}"
[ca]\nid = "main"\nkey_file = "${join(files, 'key.pem')}"\ncert_file = "${join(files, 'cert.pem')}"\n`,
  );
  const revoke = (serial: string, isTerminal = false): Promise<CommandRun> => {
    return runCommand(['ca', 'root-list', '--revoke', serial, '--config', at('running.toml')], {
      isTerminal,
    });
  };
  const certificate = new X509Certificate(readFileSync(join(files, 'cert.pem')));
  const serial = certificate.serialNumber.toLowerCase();
  const wrong = await revoke('1234');
  assert.equal([wrong.code, wrong.out.trim().endsWith('revoked: 1234')], [0, true], wrong.err);
  assert.is(
    wrong.err,
    `warning: 1234 is not a known intermediate certificate; the root of CA main has signed: ${serial}\n`,
  );
  const right = await revoke(serial.slice(0, 12).toUpperCase());
  assert.match(right.out, `revoked: 1234, ${serial}\n`);
  assert.match(right.err, 'this stops CA main from issuing');
  const shown = await revoke('5678', true);
  assert.match(shown.err, 'warning: 5678');
  assert.not.match(shown.out + shown.err, /.{81}/);
  await member.close();
});

test.run();
