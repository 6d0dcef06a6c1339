// Where the restore of a service looks for the key password. .ci/stages/guide restores real services.

import { realpathSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA as RECORDS } from '../../../core/modules.ts';
import { describeError } from '../../../io/operator-error.ts';
import { readBackup } from '../../../io/store/sql/sqlite-backup.ts';
import { batchOf } from '../../../io/store/testing/samples.contract.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { configAt, enter, put } from '../../cli/testing/node-directory.ts';
import { openStore } from '../../node/store.ts';
import { SCHEMA } from '../../testing/config.ts';
import { thisSystem } from '../installation/systemd/system.ts';
import { backUp } from './backup-file.ts';
import { planRestore } from './restore-plan.ts';

const USUAL = '/etc/akamu-key-password';
/** Where 0.9 put the password of a node that had joined. */
const JOINED = '/etc/akamu/data-files-3-akamu-key-password';
const home = process.cwd();
const backup = `${tempDir()}/backup`;

test.before(async () => {
  enter(tempDir(), { 'akamu.toml': '' });
  const store = await openStore(RECORDS, configAt().database, { mustExist: false });
  await store.commit(batchOf([], [], [['node', 'n']]));
  await store.close();
  await backUp(configAt().database, backup, undefined);
});
test.after(() => process.chdir(home));

/** Returns the password files of the restored CAs, or the error. */
async function plan(
  configured: readonly string[],
  present: readonly string[],
  password = 'secret',
): Promise<string> {
  const root = realpathSync(tempDir());
  enter(root);
  put(Object.fromEntries(present.map((file) => [root + file, password])));
  const sections = configured.map((file, at) => {
    const files = `key_file = "${at}.key"\ncert_file = "${at}.crt"\nkey_password_file = "${root}${file}"`;
    return `[[ca]]\nid = "ca${at}"\nis_default = ${at === 0}\n${files} # Ask Jane.\n`;
  });
  const config = { file: `${root}/etc/akamu/akamu.toml`, text: sections.join('') };
  const options = {
    system: { ...thisSystem(), root },
    schema: SCHEMA,
    saved: { config, isService: true, contents: new Map() },
    configFile: undefined,
    isForced: false,
  };
  const result = await readBackup(backup, (opened) => planRestore(opened, options)).then((done) => {
    assert.match(done.target.text, '# Ask Jane.');
    return done.config.ca.map(({ keyPasswordFile }) => keyPasswordFile).join(' ');
  }, describeError);
  return result.replaceAll(root, '').replace(/\s+/g, ' ');
}

test('a password that had another name is found under the usual one', async () => {
  assert.is(await plan([JOINED], [USUAL]), USUAL);
  assert.is(await plan([JOINED, `${JOINED}-2`], [USUAL]), `${USUAL} ${USUAL}`);
});

test('a password under its own name is preferred', async () => {
  assert.is(await plan([JOINED], [JOINED, USUAL]), JOINED);
});

test('the error names each place where a missing password may go', async () => {
  assert.match(await plan([USUAL], []), `put it in ${USUAL}, then`);
  assert.match(await plan([USUAL], [USUAL], ''), `put it in ${USUAL}, then`);
  assert.match(await plan([JOINED], []), `put it in ${USUAL} or ${JOINED}, then`);
  assert.match(await plan([USUAL, '/etc/lab'], [USUAL]), 'put it in /etc/lab, then');
});

test.run();
