// A backup and the files of a real CA must fit each other, in `akamu backup` and in `akamu restore`.

import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { readBackup } from '../../../io/store/sql/sqlite-backup.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { writeSecretFile } from '../../ca/files/cluster-secret-file.ts';
import { createCas, enter, filesIn, put } from '../../cli/testing/node-directory.ts';
import { Member } from '../../testing/member.ts';
import { akamu } from '../journal/testing/host.ts';
import { unsealFiles } from './node-files.ts';

allowWarnings('this host has no journal of this');

const WITH_KEYS = '--ca-files ../passphrase';
const NIGHTLY = `backup ../night ${WITH_KEYS} --force`;
const home = process.cwd();
const root = tempDir();
const directory = join(root, 'node');
const ADMIN = `[admin]\nlisten_addr = "unix:${root}/none.sock"\n`;
/** For a host on which the default CA has the default paths. */
const CAS = `[[ca]]\nid = "lab"\nkey_file = "lab/key.pem"\ncert_file = "lab/cert.pem"
[[ca]]\nid = "main"\nis_default = true\n`;
const CONFIG = `${ADMIN}[database]\nurl = "sqlite://a.db"
[server]\ncluster_secret_file = "a/cluster-secret.pem"
${CAS}key_file = "ca/key.pem"\ncert_file = "ca/cert.pem"\n`;
let night: Buffer;

useCheapPassphrases(test);
test.before(async () => {
  enter(directory, { 'akamu.toml': CONFIG, '../passphrase': 'twelve chars' });
  await (await Member.start({ directory, name: 'a' })).close();
  await akamu(NIGHTLY);
  night = readFileSync('../night');
});
test.before.each(() => process.chdir(directory));
test.after.each(() => {
  assert.ok(night.equals(readFileSync(join(root, 'night'))), 'the backup must stay as it is');
});
test.after(() => process.chdir(home));

async function without(file: string, run: () => Promise<void>): Promise<void> {
  renameSync(file, 'kept');
  await run().finally(() => renameSync('kept', file));
}

/** Writes a copy of the backup without its checksum, and runs SQL in it. */
function editedCopy(file: string, sql: string): void {
  writeFileSync(file, night.subarray(0, night.lastIndexOf('\nakamu-backup')));
  const database = connectSqlite(file);
  database.exec(sql);
  database.close();
}

test('a backup without the right key or certificate fails, and keeps the earlier one', async () => {
  await without('ca/key.pem', async () => {
    assert.match(await akamu(NIGHTLY, 1), 'lacks ca/key.pem');
    copyFileSync('ca/root-key.pem', 'ca/key.pem');
    assert.match(await akamu(NIGHTLY, 1), 'matches the key');
  });
  await without('ca/cert.pem', async () => {
    assert.match(await akamu(NIGHTLY, 1), 'lacks ca/cert.pem');
  });
});

test('a backup needs the cluster secret that its database was used with', async () => {
  allowWarnings('a restore would be refused', 'the node needs', 'this backup has no checksum');
  await without('a/cluster-secret.pem', async () => {
    const secret = ClusterSecret.of(randomBytes(32));
    writeSecretFile('a/cluster-secret.pem', { secret, caKeyIds: [] });
    assert.match(await akamu(NIGHTLY, 1), 'a cluster secret that is not in');
  });
  editedCopy('rotated', "UPDATE meta SET value = 'rotated' WHERE key = 'cluster-secret'");
  await without('a/cluster-secret.pem', async () => {
    assert.match(await akamu('restore rotated --dry-run'), 'needs a/cluster-secret.pem');
  });
});

test('a backup replaces only a readable backup of this CA, and does so behind a link', async () => {
  allowWarnings('the replaced backup had the CA keys');
  symlinkSync('target', 'link');
  writeFileSync('target', night);
  assert.match(await akamu('backup link --force'), 'the replaced backup had the CA keys');
  assert.ok(lstatSync('link').isSymbolicLink());
  editedCopy('target', "UPDATE meta SET value = 'other' WHERE key LIKE 'ca/%'");
  assert.match(await akamu('backup link --force', 1), 'the backup of a different CA');
  truncateSync('target', 1000);
  assert.match(await akamu('backup link --force', 1), 'cannot read the earlier backup');
});

test('a damaged database does not replace a backup', async () => {
  await without('a.db', async () => {
    editedCopy('a.db', "UPDATE records SET fields = '{'");
    assert.match(await akamu(NIGHTLY, 1), /is corrupted .*, so no backup was made/);
  });
  assert.not(existsSync('../night.unfinished'));
});

test('a backup that is damaged, incomplete or too new is not restored', async () => {
  allowWarnings(
    'akamu.toml stays as it',
    'the backup also has the node',
    'the node needs',
    'this backup has no checksum',
  );
  enter(join(root, 'damaged'), { 'akamu.toml': CAS });
  for (const offset of [20, night.length >> 1, night.length - 80, night.length - 2]) {
    writeFileSync('../bad', night.with(offset, night[offset]! ^ 1));
    assert.match(await akamu('restore ../bad', 1), 'wrong checksum');
  }
  for (const [sql, reason] of [
    ["UPDATE records SET fields = '{'", 'is unreadable'],
    ["INSERT INTO meta VALUES ('copy/unfinished', 'x')", 'a restore was interrupted'],
    ['UPDATE migrations SET version = version + 1000', 'restore it with the version that wrote it'],
  ] as const) {
    editedCopy('../bad', sql);
    assert.match(await akamu('restore ../bad', 1), reason);
  }
  editedCopy('../bad', 'SELECT 1');
  assert.match(await akamu('restore ../bad --dry-run'), 'has no checksum');
  assert.match(await akamu(`restore ../night ${WITH_KEYS} --dry-run`), 'would restore data/ca/key');
  assert.equal(readdirSync('.'), ['akamu.toml']);
});

test('the backup of another CA changes nothing', async () => {
  enter(join(root, 'other'), { 'akamu.toml': CAS });
  createCas();
  const before = filesIn('.');
  assert.match(await akamu('restore ../night --force', 1), 'belongs to a different CA');
  assert.equal(filesIn('.'), before);
  put({ 'akamu.toml': '[[ca]]\nid = "lab"' });
  assert.match(await akamu(`restore ../night ${WITH_KEYS}`, 1), 'contains CA "main", which');
});

test('the key password is not in a backup, and a wrong one restores nothing', async () => {
  allowWarnings('akamu.toml stays as it');
  const config = `${ADMIN}${CAS}key_password_file = "../password"\n`;
  enter(join(root, 'encrypted'), { 'akamu.toml': config, '../password': 'the right password' });
  await akamu(`restore ../night ${WITH_KEYS}`);
  await akamu(`backup ../encrypted.backup ${WITH_KEYS}`);
  const passphrase = { text: 'twelve chars', file: 'passphrase' };
  const saved = await readBackup('../encrypted.backup', async (backup) =>
    unsealFiles(backup, passphrase),
  );
  assert.not.match([...saved.contents.values()].join(), 'the right password');
  enter(join(root, 'empty'), { '../password': 'the wrong password' });
  assert.match(await akamu(`restore ../encrypted.backup ${WITH_KEYS}`, 1), 'cannot be decrypted');
  assert.equal(readdirSync('.'), []);
});

test('a key that all users could read is restored as a private file', async () => {
  chmodSync('ca/key.pem', 0o644);
  await akamu(`backup ../readable ${WITH_KEYS}`);
  enter(join(root, 'private'));
  await akamu(`restore ../readable ${WITH_KEYS}`);
  assert.is(statSync('ca/key.pem').mode & 0o007, 0);
});

test.run();
