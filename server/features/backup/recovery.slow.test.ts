// Backups and restores that go wrong, on a real server with a real CA. Each test continues where
// the previous one ended.

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { AkamuProcess } from '../../../tools/rig/akamu-process.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { enter, filesIn } from '../../cli/testing/node-directory.ts';
import { akamu } from '../journal/testing/host.ts';

allowWarnings('the backup is missing changes made', 'the backup is missing');

const WITH_KEYS = '--ca-files ../passphrase';
const home = process.cwd();
const root = tempDir();
let node: AkamuProcess;
let serial = '';
let issued = 0;

async function issue(): Promise<string> {
  const file = `issued-${++issued}.crt`;
  await akamu(`cert create a.example.com --out ${file}`);
  return serialIn(file);
}

function serialIn(file: string): string {
  return new X509Certificate(readFileSync(file)).serialNumber.toLowerCase();
}

async function status(): Promise<string> {
  return (await runCommand(['status', '--json'])).out;
}

test.before(async () => {
  const validation = { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 };
  node = await AkamuProcess.create({ directory: join(root, 'node'), validation });
  enter(node.directory, { '../passphrase': 'a long passphrase' });
  await node.start();
  serial = await issue();
  await akamu('operator create former --role administrator');
  await akamu(`backup ../night ${WITH_KEYS}`);
});
test.before.each(() => process.chdir(node.directory));
test.after(async () => {
  await node.kill();
  process.chdir(home);
});

async function restore(backup: string): Promise<string> {
  await node.stop();
  rmSync(`${node.databaseFile}.before-restore`, { force: true });
  return akamu(`restore ${backup} --force`);
}

async function logIn(token: string): Promise<number> {
  const headers = { Authorization: `Bearer ${token}` };
  return (await fetch(`${node.adminUrl}/admin/session`, { headers })).status;
}

async function tokenFrom(line: string): Promise<string> {
  return JSON.parse((await runCommand(`${line} --json`.split(' '))).out).token;
}

test("after `journal forget`, a restore undoes a thief's work, and the audit log says so", async () => {
  const owner = await tokenFrom('operator create owner --role administrator');
  await akamu('backup ../dawn');
  await akamu(`revoke ${serial} --reason keyCompromise`);
  const stolen = await tokenFrom('operator token owner');
  assert.match(await akamu('journal forget --yes', 1), 'the node is running');
  assert.match(await restore('../dawn'), /will reapply .*1 operator lock.*akamu journal forget/);
  await node.start();
  assert.equal([await logIn(owner), await logIn(stolen)], [401, 401]);
  assert.match(await status(), 'operator-locked');
  assert.match(await akamu('operator list'), /owner +administrator +locked/);
  await node.stop();
  assert.match(await akamu('journal forget --yes', 1), 'already replayed');
  await restore('../dawn');
  assert.match(await akamu('journal forget --dry-run'), `forget revocation: ${serial}`);
  assert.match(await akamu('journal forget', 1), /forget operator lock: owner.*pass --yes/s);
  await akamu('journal forget --yes');
  await node.start();
  assert.equal([await logIn(owner), await logIn(stolen)], [200, 401]);
  assert.match(await akamu(`cert show ${serial}`), /state +valid/);
  assert.not.match(await status(), 'operator-locked');
  await node.until('audit it', async () =>
    /withdrawals forgotten/.test(await akamu('audit list --json')),
  );
  await akamu('node accept-loss --yes');
  await akamu(`backup ../night ${WITH_KEYS} --force`);
});

test("the thief's certificate stays revoked, and the operator selects what else to forget", async () => {
  allowWarnings('this replaces the earlier run');
  const [ours, theirs] = [await issue(), await issue()];
  await akamu(`revoke ${ours} --reason superseded`);
  await akamu(`revoke ${theirs} --reason keyCompromise`);
  const startAndList = async (): Promise<readonly string[]> => {
    await node.start();
    const request = get(`${node.baseUrl}/ca/crl`, {
      ca: readFileSync(node.rootFile),
      agent: false,
    });
    const crl = await buffer((await once(request, 'response'))[0]);
    return [ours, theirs].filter((each) => crl.includes(each, 0, 'hex'));
  };
  await restore('../night');
  await akamu('journal forget --yes --since 2020-01-01');
  const output = await akamu('journal forget --yes');
  assert.match(output, new RegExp(`keep revocation: ${ours} \\(\\S+Z, superseded\\)`));
  assert.match(output, /2 certificates missing .*replaces the earlier run.*nothing to forget/s);
  assert.equal(await startAndList(), [ours, theirs]);

  await restore('../night');
  await akamu(`journal forget --yes --serial ${ours.toUpperCase()}`);
  assert.match(await akamu(`journal forget --yes --serial ${theirs},0b`, 1), 'no revocation');
  assert.match(await akamu('journal forget --yes --until 2020-01-01', 1), 'no revocation');
  assert.match(await akamu(`journal forget --serial ${theirs}`, 1), 'earlier run still applies');
  await akamu('journal forget --dry-run');
  assert.equal(await startAndList(), [theirs]);
  await akamu('node accept-loss --yes');
  await akamu(`backup ../night ${WITH_KEYS} --force`);
});

test('a restore says what it loses, and the node reports that until it is accepted', async () => {
  allowWarnings('may be incomplete', 'this backup is incomplete');
  await akamu(`revoke ${serial}`);
  await akamu('operator create jane --role administrator');
  await akamu('operator delete former');
  assert.match(await akamu('ca renew --new-key --delay 0'), 'a new backup is due');
  await akamu(`ca root-list --revoke ${serialIn(node.issuerFile)}`);
  await issue();
  await akamu('backup ../noon');
  await node.stop();
  rmSync(`${node.databaseFile}.before-restore`, { force: true });
  const declined = await runCommand(['restore', '../night', '--force'], {
    prompt: async () => 'no',
  });
  assert.match(declined.err, /unexpired certificate.*nothing was restored/s);
  const output = await restore('../night');
  assert.match(
    output,
    /the backup was made on .*1 CA revocation, 1 revocation and 1 operator deletion/s,
  );
  assert.match(output, /the backup is missing changes made between .* UTC and /);
  assert.match(await akamu('backup ../noon --force', 1), 'that the database has lost');
  await node.start();
  assert.match(await status(), /data-loss.*reapplied from the journal: .*1 CA key/s);
  assert.match(await akamu(`cert show ${serial}`), 'revoked');
  assert.not.match(await akamu('operator list'), /former|jane/);
  await issue();
  const { issuer } = new X509Certificate(readFileSync(`issued-${issued}.crt`));
  assert.is.not(issuer, new X509Certificate(readFileSync(node.issuerFile)).subject);
  assert.match(await akamu('backup ../noon --force', 1), 'that the database has lost');
  assert.match(await akamu('backup ../evening'), 'warning: this backup is incomplete');
  assert.match(await akamu('cert list'), /warning: .*incomplete.*has\s+lost\s+data/s);
  assert.match(await akamu('node accept-loss', 1), /lost: changes made between.*pass --yes/s);
  await akamu('node accept-loss --yes');
  assert.not.match(await status(), 'data-loss');
  assert.not.match(await akamu('backup ../noon --force'), 'incomplete');
  assert.not.match(await akamu('cert list'), 'warning');
  assert.match(await akamu('audit list --json'), /data loss accepted.*journal replayed/s);
});

test('a restore names the node, and warns of an older journal even if the node was idle', async () => {
  allowWarnings(
    '--server has no effect',
    'a restore would be refused',
    'the backup is newer than the journal',
  );
  await issue();
  // Its stamp follows within a second.
  await sleep(1_500);
  const image = Object.entries(filesIn('ca')).filter(([name]) => /journal-|last-/.test(name));
  const times = image.map(([name]) => statSync(join('ca', name)).mtime);
  await akamu('backup ../idle');
  const intact = await akamu('restore ../idle --dry-run --server http://localhost:1');
  assert.match(intact, /--server has no effect.*backup of a single node on the host \S/s);
  assert.not.match(intact, /newer than the journal|need no backup/);
  await akamu(`revoke ${await issue()}`);
  await node.stop();
  for (const [at, [name, text]] of image.entries()) {
    writeFileSync(join('ca', name), text);
    utimesSync(join('ca', name), times[at]!, times[at]!);
  }
  assert.match(await restore('../idle'), 'warning: the backup is newer than the journal');
  await node.start();
  assert.match(await status(), 'journal-replaced');
  assert.match(await akamu('node accept-loss --yes'), 'lost: any revocations');
  assert.not.match(await status(), /journal-replaced|data-loss/);
});

test('the journal of a stopped node is complete, even on a disk that has seen no backup', async () => {
  await node.stop();
  await akamu('backup ../stopped');
  for (const name of ['last-backup', 'last-data-backup']) rmSync(join('ca', name));
  assert.not.match(await restore('../stopped'), 'warning: the backup');
  await node.start();
  assert.not.match(await status(), /journal-replaced|data-loss/);
});

test('even after forgetting, the key stays revoked', async () => {
  await restore('../night');
  assert.match(await akamu('journal forget --yes'), /forget CA key.*keep CA revocation/s);
  await node.start();
  await node.stop();
  rmSync(node.databaseFile);
  assert.match(await akamu('config check', 1), 'revoked');
  for (const line of ['ca renew', 'ca csr']) {
    assert.match(await akamu(line, 1), 'cannot be certified again');
  }
  await node.start();
  assert.match(await status(), 'data-loss');
  assert.match(await akamu('cert create b.example.com', 1), 'revoked');
  await akamu('ca renew --new-key');
  assert.ok(await issue());
});

test.run();
