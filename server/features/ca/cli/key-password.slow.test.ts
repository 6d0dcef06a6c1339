// Keys whose password differs from the node's. Each test follows the advice of the error.

import { writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { loadKeyFile } from '../../../../io/pki/signer/key-file.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { type OldRoot, withOldRoot } from '../testing/old-root.ts';

allowWarnings('this CA was created with');

const test = skipIf(suite(), NO_OPENSSL);
const RENEW = 'ca renew --root-key @root.enc';

/** Encrypts NAME.key as NAME.enc, with the password in NAME.password. */
function encrypt({ pki }: OldRoot, name: string): string {
  const password = `the password of ${name}`;
  writeFileSync(pki.path(`${name}.password`), password);
  pki.run(
    ...`pkey -aes256 -in ${name}.key -out ${name}.enc -passout file:${name}.password`.split(' '),
  );
  return password;
}

function setNodePassword(old: OldRoot): void {
  writeFileSync(old.pki.path('password'), 'the password of the node');
  old.settings = `key_password_file = ${JSON.stringify(old.pki.path('password'))}\n`;
}

test('a missing, wrong or unreadable password of the root key names its option', () =>
  withOldRoot(async (old) => {
    encrypt(old, 'root');
    const advice = /root\.enc: .*--root-password-file/;
    assert.match(await old.run(RENEW, 1), advice);
    setNodePassword(old);
    for (const flag of ['', ' --root-password-file @password', ' --root-password-file @absent']) {
      const error = await old.run(RENEW + flag, 1);
      assert.match(error, advice);
      assert.not.match(error, 'key_password_file');
    }
    await old.run(`${RENEW} --root-password-file @root.password`);
  }));

test('a terminal is asked up to three times, and a new root key gets the same password', () =>
  withOldRoot(async (old) => {
    const password = encrypt(old, 'root');
    await old.start();
    const questions: string[] = [];
    const typing = (...answers: string[]) => ({
      prompt: async (question: string) => {
        questions.push(question);
        return answers.shift();
      },
    });
    assert.match(await old.run(RENEW, 1, typing('a', 'b', 'c', password)), 'that you typed');
    assert.match(questions.join('|'), /^Password of .*root\.enc: (?:\|Wrong password\. [^|]*){2}$/);
    await old.run(RENEW, 1, typing());
    const line = 'ca new-root --root-key @root.enc --new-root-key @new.key --yes';
    await old.run(line, 0, typing('a', password));
    assert.throws(() => loadKeyFile(old.pki.path('new.key'), {}), /is encrypted/);
    loadKeyFile(old.pki.path('new.key'), { password });
  }));

test('the keys of ca import and ca new-root have options of their own', () =>
  withOldRoot(async (old) => {
    await old.start();
    old.pki.certify('next', { by: 'root' });
    old.pki.certify('new');
    for (const name of ['root', 'next', 'new']) encrypt(old, name);
    const line = 'ca import @next.pem --key @next.enc';
    assert.match(await old.run(line, 1), /next\.enc: is encrypted; .* --password-file FILE/);
    await old.run(`${line} --password-file @next.password`);
    const move =
      'ca new-root --root-key @root.enc --root-password-file @root.password --new-root-key @new.enc';
    assert.match(await old.run(move, 1), /new\.enc: .* --new-root-password-file FILE/);
    await old.run(`${move} --new-root-password-file @new.password`);
  }));

test("a key in next_key_files gets the node's password from ca encrypt", () =>
  withOldRoot(async (old) => {
    allowWarnings('cannot open a key');
    setNodePassword(old);
    await old.run('ca encrypt');
    old.pki.certify('next');
    encrypt(old, 'next');
    old.settings += `next_key_files = [${JSON.stringify(old.pki.path('next.enc'))}]`;
    const { lines } = await old.start();
    assert.match(lines.join(), /next\.enc: .* akamu ca encrypt --ca main --old-password-file FILE/);
    assert.match(await old.run('ca encrypt', 1), /next\.enc: .* --old-password-file FILE/);
    await old.run('ca encrypt --old-password-file @next.password');
    assert.is((await old.start('b')).caWatch.source.nextKeys.of('main').length, 1);
  }));

test.run();
