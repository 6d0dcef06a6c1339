// What `restore`, `status` and `journal held` say on a host that has restored the same backup before,
// and the manual's rehearsal. Each test continues where the previous one ended.

import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { journalFileOf } from '../../../tools/database/journal-file.ts';
import { AkamuProcess, ENTRY_POINT } from '../../../tools/rig/akamu-process.ts';
import { enter } from '../../cli/testing/node-directory.ts';
import { akamu, createCertificate } from './testing/host.ts';

const home = process.cwd();
const root = tempDir();
let node: AkamuProcess;
let serial = '';

function restore(): Promise<string> {
  rmSync('akamu.db.before-restore', { force: true });
  return akamu('restore akamu.backup --force');
}

test.before(async () => {
  const validation = { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 };
  node = await AkamuProcess.create({ directory: join(root, 'node'), validation });
  enter(node.directory, { '../passphrase': 'a long passphrase' });
  await node.start();
  serial = await createCertificate('a');
  await akamu('backup akamu.backup --ca-files ../passphrase');
});
test.after(async () => {
  await node.kill();
  process.chdir(home);
});

test("the manual's rehearsal runs next to the node, and leaves nothing behind", async () => {
  const program = `#!/bin/sh\nexec '${process.execPath}' '${ENTRY_POINT}' "$@"\n`;
  writeFileSync(join(root, 'akamu'), program, { mode: 0o755 });
  const env = {
    PATH: `${root}:${process.env['PATH']}`,
    TMPDIR: join(root, 'tmp'),
    PASSPHRASE_FILE: '../passphrase',
  };
  mkdirSync(env.TMPDIR);
  const before = readdirSync('ca');
  const script = join(home, 'deploy/rehearse-restore.sh');
  const rehearse = (...args: string[]) =>
    promisify(execFile)(script, args, { env, timeout: 120_000 });
  assert.match((await rehearse('akamu.backup')).stdout, 'a.example.com');
  for (const args of [['missing.backup'], ['akamu.backup', 'false']]) {
    assert.is(await rehearse(...args).catch(({ code }) => code), 1);
  }
  assert.equal([readdirSync(env.TMPDIR), readdirSync('ca')], [[], before]);
  assert.match(await akamu('journal held'), 'nothing is held');
});

test('restore and status say that its journal is missing, and that another is not applied', async () => {
  allowWarnings(
    'a restore would be refused',
    'the backup is missing changes made',
    'the next start will not apply',
    'this host has no journal of this',
    'this node holds withdrawals',
  );
  await node.stop();
  rmSync(journalFileOf(node));
  await restore();
  await node.start();
  await akamu(`revoke ${serial}`);
  await node.stop();
  assert.match(await akamu('restore akamu.backup --dry-run'), `would hold revocation: ${serial}`);
  assert.match(await restore(), /no journal of this database.*will not apply 1 revocation/s);
  assert.match(await akamu('journal forget --yes', 1), 'will hold 1 revocation');
  await node.start();
  assert.match(await akamu('status --json', 1), 'journal-held');
  assert.match(await akamu('node accept-loss --dry-run'), /does not apply them/);
});

test('journal held lists the withdrawals, and changes nothing without a confirmed choice', async () => {
  allowWarnings('--yes has no effect');
  assert.match(await akamu('journal held --apply', 1), 'pass --yes');
  assert.match(await akamu('journal held --apply --discard --yes', 2), 'not both');
  assert.match(await akamu('journal held other --discard --yes', 1), 'no journal with that ID');
  assert.match(await akamu('journal held --yes'), '--yes has no effect');
  assert.match(await akamu('journal held'), `revocation: ${serial} (a.example.com`);
  assert.not.match(await akamu(`cert show ${serial}`), 'revoked');
});

test('applying them is audited, and ends the finding', async () => {
  const [{ id }] = JSON.parse(await akamu('journal held --json')).journals;
  assert.match(await akamu(`journal held ${id} --apply --yes`), 'applied 1 revocation');
  assert.match(await akamu(`cert show ${serial}`), 'revoked');
  assert.match(await akamu('audit list'), 'reapplied 1 revocation');
  assert.not.match(await akamu('status --json', 1), 'journal-held');
});

test.run();
