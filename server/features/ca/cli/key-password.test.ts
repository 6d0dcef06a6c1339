// Which password opens a key that the command line names.

import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keyFileText, loadKeyFile } from '../../../../io/pki/signer/key-file.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { useCheapPassphrases } from '../../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import type { Context } from '../../../cli/command.ts';
import { enter } from '../../../cli/testing/node-directory.ts';
import { withKeyPassword } from './key-password.ts';

const password = 'the password of the root';
const home = process.cwd();

useCheapPassphrases(test);
test.before(() => {
  const key = keyFileText(generateCaKey('ec:P-256', randomBytes), { password });
  enter(tempDir(), { key, right: password, wrong: 'the password of the node' });
});
test.after(() => process.chdir(home));

function open(answers: string[], file?: string): Promise<string> {
  const prompt: Context['prompt'] = async (_, how) => {
    assert.ok(how?.isSecret, 'a password must not be echoed');
    return answers.shift();
  };
  const values = new Map(file === undefined ? [] : [['password-file', file]]);
  const command = { ca: { keyPasswordFile: 'wrong' }, values, context: { prompt } as Context };
  return withKeyPassword(command, 'password-file', (access) => loadKeyFile('key', access)).then(
    () => 'opened',
    String,
  );
}

test('a terminal is asked up to three times', async () => {
  assert.is(await open(['a', 'b', password]), 'opened');
  assert.match(await open(['a', 'b', 'c', password]), 'the password that you typed');
});

test("the option's file decides alone, and no error advises changing the node's password", async () => {
  assert.is(await open([], 'right'), 'opened');
  for (const error of [await open([password], 'wrong'), await open([])]) {
    assert.match(error, '--password-file FILE');
    assert.not.match(error, 'key_password_file');
  }
});

test.run();
