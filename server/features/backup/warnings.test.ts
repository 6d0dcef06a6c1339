// What `akamu backup` and `akamu restore` say about the things that they leave out.

import { mkdirSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import type { Backup } from '../../../io/store/sql/sqlite-backup.ts';
import { batchOf, sampleRecord } from '../../../io/store/testing/samples.contract.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { InvalidConfig } from '../../cli/command.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { configAt, enter } from '../../cli/testing/node-directory.ts';
import { STAMP } from '../../node/journal/lines.ts';
import { openStore } from '../../node/store.ts';
import { SCHEMA as SETTINGS } from '../../testing/config.ts';
import { saveBackupTime, timeFile } from '../installation/backup-time.ts';
import { backUp, replacementRefusal } from './backup-file.ts';
import { readTarget } from './restore-plan.ts';
import { readSource } from './source.ts';

const WITH_KEYS = ['--ca-files', 'passphrase'];
const home = process.cwd();

useCheapPassphrases(test);
test.after(() => process.chdir(home));

/** Enters the directory of a stopped node with these settings. */
async function enterNode(settings = ''): Promise<void> {
  const directory = tempDir();
  const admin = `[admin]\nlisten_addr = "unix:${directory}/none.sock"\n`;
  enter(directory, { 'akamu.toml': admin + settings, passphrase: 'twelve chars' });
  mkdirSync('data/ca', { recursive: true });
  const store = await openStore(SCHEMA, configAt().database, { mustExist: false });
  await store.commit(batchOf([sampleRecord('order', 'o1', 1)], [], [['node', 'n']]));
  await store.close();
}

async function warningsOf(args: readonly string[], isTerminal = false): Promise<string> {
  const { code, err } = await runCommand(args, { isTerminal });
  assert.is(code, 0, err);
  return err.replace(/\s+/g, ' ');
}

test('a backup without the keys warns a person, but not a nightly job', async () => {
  allowWarnings('without --ca-files');
  await enterNode();
  assert.match(await warningsOf(['backup', 'a'], true), 'without --ca-files');
  assert.is(await warningsOf(['backup', 'b']), '');
});

test('a backup names the files that it cannot read', async () => {
  allowWarnings('absent.pem is not in the backup', 'this backup cannot restore');
  const log = '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\n';
  await enterNode(`${log}[attestation]\ntpm_roots = ["absent.pem", "/run/credentials/a"]\n`);
  const warnings = await warningsOf(['backup', 'a', ...WITH_KEYS]);
  assert.match(warnings, /absent.pem is not in the backup.*cannot restore the issuance log/);
  assert.not.match(warnings, 'credentials', 'a systemd credential must not be read');
});

test('a backup and a restore succeed even if they cannot note their time', async () => {
  allowWarnings('this host has no journal of this', 'EISDIR');
  await enterNode();
  const file = timeFile(configAt(), 'data');
  mkdirSync(file);
  assert.match(await warningsOf(['backup', 'a']), 'cannot note this backup');
  assert.match(await warningsOf(['restore', 'a', '--force']), 'cannot note this backup');
});

test('a running node has outlived a journal whose disk has no trace of its backup', async () => {
  await enterNode();
  const expectedCount = async (isRunning: boolean) => {
    const fields = { journal: 'j', boot: 'b', count: 1, atMs: 1, isRunning };
    const load = async ([key]: { kind: string }[]) => (key!.kind === STAMP ? [{ fields }] : []);
    const backup = { createdMs: 1, load, meta: async () => [], select: async () => [] };
    return (await readSource(backup as unknown as Backup, configAt())).saved?.count;
  };
  assert.equal([await expectedCount(true), await expectedCount(false)], [2, 1]);
  saveBackupTime(configAt(), 'data', 1);
  assert.is(await expectedCount(true), 1);
});

test("the errors in a backup's config file are reported", () => {
  const target = { file: 'akamu.toml', text: 'typo = 1', isNew: true, needsService: false };
  const read = () => readTarget(SETTINGS, target, 'none');
  assert.throws(read, (error: unknown) => error instanceof InvalidConfig);
});

test('a database in memory is not backed up, and none on a server is replaced', async () => {
  const configOf = (url: string) => ({ url, maxConnections: 1, requireTls: false });
  const saving = backUp(configOf('sqlite::memory:'), `${tempDir()}/a`, undefined);
  assert.match(await saving.then(() => 'saved', String), 'cannot back up an in-memory');
  const refusal = replacementRefusal(configOf('postgres://db.test/akamu'), true);
  assert.match(refusal?.fix ?? '', 'create an empty one');
});

test.run();
