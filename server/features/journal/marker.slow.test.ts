// The files of a node of release 0.5, whose marker remembers what a restore has undone.
//
// testdata/marker-0.5.tgz was recorded with the programs that tools/rig/release-build.ts builds. It has
// the node's database, CA folder and last backup at two moments:
// * `loss`: 0.5 issued `stored`, created the administrators root and former, and made the backup. Then it
//   issued `listed` and `unlisted`, revoked `listed` (superseded), served a CRL, revoked `stored`
//   (keyCompromise) and `unlisted`, created jane, and deleted former. It restored the backup, and ran once.
// * `rollback`: after that, 0.10 revoked `unlisted`, accepted the loss and made a new backup. Then 0.5 ran
//   again, and created and revoked the EAB key lab.

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCrl } from '../../../io/pki/x509/crl-reader.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { AkamuProcess } from '../../../tools/rig/akamu-process.ts';
import { ShiftedClock } from '../../../tools/rig/shifted-clock.ts';

const FIXTURE = fileURLToPath(new URL('./testdata/marker-0.5.tgz', import.meta.url));
/** The node's clock starts just after the recording, so that the certificates never expire. */
const START_MS = Date.parse('2027-01-09T18:12:00Z');

let root: string;
let node: AkamuProcess;

const akamu = (line: string) => node.command(...line.split(' '));

/** Leaves the node stopped. */
async function unpack(moment: 'loss' | 'rollback'): Promise<void> {
  root = tempDir();
  execFileSync('tar', ['-xzf', FIXTURE, '-C', root, '--strip-components=1', moment]);
  const clock = new ShiftedClock(root);
  await clock.skip(START_MS - Date.now());
  const validation = { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 };
  const directory = join(root, 'node');
  node = await AkamuProcess.create({ directory, validation, clock, tls: false });
}

function serialOf(name: string): string {
  return new X509Certificate(readFileSync(join(root, `${name}.crt`))).serialNumber.toLowerCase();
}

async function crl(): Promise<Record<string, number>> {
  const der = new Uint8Array(await (await fetch(`${node.origin}/ca/crl`)).arrayBuffer());
  return Object.fromEntries(parseCrl(der).revoked.map(({ serial, reason }) => [serial, reason]));
}

function markerFiles(): string[][] {
  const names = readdirSync(node.caDirectory).filter((name) => name.startsWith('marker-'));
  return names.map((name) => [name, readFileSync(join(node.caDirectory, name), 'latin1')]);
}

test.after.each(() => node.kill());

test('what the marker reported is repaired or stays reported, and its files stay', async () => {
  await unpack('loss');
  const unlisted = serialOf('unlisted');
  const files = markerFiles();
  for (let starts = 0; starts < 2; starts++) {
    await node.start();
    assert.equal(await crl(), { [serialOf('stored')]: 1, [serialOf('listed')]: 4 });
    assert.match(await akamu('operator list'), /former +administrator +disabled/);
    const { missing } = JSON.parse(
      (await akamu('node accept-loss --dry-run --json')).split('would')[0]!,
    );
    assert.equal(missing.sort(), ['operator: jane', `revocation: ${unlisted}`]);
    await node.stop();
  }
  await node.start();
  await akamu(`revoke ${root}/unlisted.crt`);
  assert.not.match(await akamu('node accept-loss --yes'), unlisted);
  await node.stop();
  await akamu(`restore ${root}/backup --force`);
  await node.start();
  assert.is(Object.keys(await crl()).length, 3);
  assert.not.match(await akamu('node accept-loss --dry-run'), 'jane');
  assert.equal(markerFiles(), files);
});

test('a withdrawal that 0.5 made after the journal was written is journaled', async () => {
  await unpack('rollback');
  const isJournaled = async () =>
    (await akamu(`restore ${root}/backup --dry-run`)).includes('reapply revoked EAB key: lab');
  assert.not(await isJournaled(), 'the recorded journal must be missing it');
  await node.start();
  await node.until('journal it', isJournaled);
  assert.not.match(await akamu('status --json'), /data-loss|journal-replaced/);
});

test('a node that joins with an empty database holds what a marker reports', async () => {
  await unpack('loss');
  rmSync(node.databaseFile);
  node.setGossip({ peers: ['http://127.0.0.1:1'], interval_secs: 1 });
  await node.start(`${node.adminUrl}/healthz`);
  await node.until('miss its peer', () => node.log().includes('no KEM key for peer'));
  assert.match(await akamu('node stop-waiting --yes'), /warning: this node holds .*revocation/);
  await node.until('serve', async () => (await akamu('status --json')).includes('journal-held'));
  await node.stop();
  await node.start();
  assert.equal(await crl(), {});
  await akamu('journal held --apply --yes');
  assert.is(Object.keys(await crl()).length, 1);
  assert.is((await akamu('node accept-loss --dry-run')).match(/lost: revocation/g)!.length, 2);
  await node.stop();
  await node.start();
  assert.match(await akamu('journal held'), 'nothing is held');
});

test.run();
