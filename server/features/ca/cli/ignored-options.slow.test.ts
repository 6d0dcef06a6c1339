// Each option of `akamu ca` that has no effect gets a warning, and one that has an effect gets none.

import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { ignoredOptions } from '../../../cli/testing/command.ts';
import { type OldRoot, OWN_SERIAL, withOldRoot } from '../testing/old-root.ts';

allowWarnings('--delay has no effect', 'this CA was created with');

const test = skipIf(suite(), NO_OPENSSL);
const ROOT = '--root-key @root.key';

async function assertIgnored(old: OldRoot, line: string, ...expected: string[]): Promise<void> {
  assert.equal(ignoredOptions(await old.run(line)), expected, line);
}

test('a password counts as used only if it opens or encrypts a key', () =>
  withOldRoot(async (old) => {
    allowWarnings(
      '--new-root-password-file has no',
      '--old-password-file has no effect',
      '--root-password-file has no effect',
    );
    await old.start();
    writeFileSync(old.pki.path('password'), 'a long enough password');
    const root = `${ROOT} --root-password-file @password --dry-run --json`;
    await assertIgnored(old, `ca renew ${root}`, 'root-password-file');
    old.pki.certify('plain');
    await assertIgnored(
      old,
      `ca new-root ${ROOT} --new-root-key @plain.key --new-root-password-file @password --dry-run`,
      'new-root-password-file',
    );
    await assertIgnored(old, `ca new-root ${root} --new-root-key @new.key`);
    old.settings = `key_password_file = ${JSON.stringify(old.pki.path('password'))}\n`;
    await assertIgnored(
      old,
      'ca encrypt --old-password-file @absent --dry-run',
      'old-password-file',
    );
  }));

test('ca import warns of the options that do not apply to its file', () =>
  withOldRoot(async (old) => {
    allowWarnings(
      '--key has no effect',
      '--new-root has no effect',
      '--password-file has no effect',
    );
    await old.start();
    old.crl('root.crl', {}, { number: '01' });
    const options = '--key @root.key --password-file @absent --new-root --delay 5';
    const all = ['key', 'new-root', 'delay', 'password-file'];
    await assertIgnored(old, `ca import @root.crl ${options}`, ...all);
    await old.run(`ca renew ${ROOT} --output @renewed.pem`);
    old.pki.certify('next', { by: 'root' });
    await assertIgnored(old, 'ca import @renewed.pem --key @next.key --dry-run', 'key');
    await assertIgnored(old, 'ca import @next.pem --key @next.key --delay 5');
  }));

test('a CA without a certificate has no key or root to replace', () =>
  withOldRoot(async (old) => {
    allowWarnings('--new-key has no effect', '--new-root has no effect');
    rmSync(old.pki.path('ca/cert.pem'));
    await assertIgnored(old, 'ca csr --new-key', 'new-key');
    const line = 'ca import @issuing.pem --chain @root.pem --new-root --delay 5';
    await assertIgnored(old, line, 'new-root', 'delay');
  }));

test('a CA that is its own root needs no root key', () =>
  withOldRoot(async (old) => {
    allowWarnings('--root-key has no effect');
    old.pki.certify('own', { days: 60 });
    cpSync(old.pki.path('own.key'), old.pki.path('ca/key.pem'));
    cpSync(old.pki.path('own.pem'), old.pki.path('ca/cert.pem'));
    await assertIgnored(old, `ca renew ${ROOT}`, 'root-key');
  }));

test('ca sign and ca root-list warn of an option that depends on another', () =>
  withOldRoot(async (old) => {
    allowWarnings(
      '--any-uri has no effect',
      '--force has no effect',
      '--reason has no effect',
      'Akamu has seen no full CRL',
      'this stops CA main from issuing',
      'ca-revoked',
      'intermediate revoked',
    );
    await old.start();
    old.pki.run(
      ...'req -new -newkey ed25519 -nodes -subj /CN=sub -keyout sub.key -out sub.csr'.split(' '),
    );
    const sign = `ca sign @sub.csr ${ROOT} --force --any-uri --dry-run`;
    await assertIgnored(old, `${sign} --name-constraints none`, 'force', 'any-uri');
    await assertIgnored(old, `${sign} --out @sub.pem --name-constraints a.test`);
    const list = `ca root-list ${ROOT} --reason cACompromise --force`;
    await assertIgnored(old, list, 'reason', 'force');
    await assertIgnored(old, `${list} --revoke ${OWN_SERIAL}`);
    await assertIgnored(old, `ca renew ${ROOT} --new-key --delay 60`, 'delay');
  }));

test.run();
