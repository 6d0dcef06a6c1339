// A node of release 0.5 that is upgraded in the middle of a loss, and rolled back and forth.

import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCrl } from '../../../io/pki/x509/crl-reader.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { journalFileOf } from '../../../tools/database/journal-file.ts';
import { AkamuProcess } from '../../../tools/rig/akamu-process.ts';
import { installRelease } from '../../../tools/rig/release-build.ts';
import { releaseNamed } from '../../../tools/rig/releases.ts';

const root = tempDir();
const validation = { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 };
const OLD = {
  directory: join(root, 'node'),
  validation,
  program: await installRelease(releaseNamed('0.5'), root),
  tls: false,
} as const;
let node: AkamuProcess;
let issued = 0;

const akamu = (line: string) => node.command(...line.split(' '));

async function issue(): Promise<string> {
  const file = join(root, `${++issued}.crt`);
  await akamu(`cert create a.example.com --out ${file}`);
  return new X509Certificate(readFileSync(file)).serialNumber.toLowerCase();
}

async function crl(): Promise<Record<string, number>> {
  const der = new Uint8Array(await (await fetch(`${node.origin}/ca/crl`)).arrayBuffer());
  return Object.fromEntries(parseCrl(der).revoked.map(({ serial, reason }) => [serial, reason]));
}

function markerFiles(): string[][] {
  const names = readdirSync(node.caDirectory).filter((name) => name.startsWith('marker-'));
  return names.map((name) => [name, readFileSync(join(node.caDirectory, name), 'latin1')]);
}

test.after(() => node.kill());

test('what the marker reported is repaired or stays reported, and its files stay', async () => {
  node = await AkamuProcess.create(OLD);
  await node.start();
  const stored = await issue();
  for (const name of ['root', 'former'])
    await akamu(`operator create ${name} --role administrator`);
  await akamu(`backup ${root}/backup`);
  const [listed, unlisted] = [await issue(), await issue()];
  await akamu(`revoke ${listed} --reason superseded`);
  await crl();
  await akamu(`revoke ${stored} --reason keyCompromise`);
  await akamu(`revoke ${unlisted}`);
  await akamu('operator create jane --role auditor');
  await akamu('operator delete former');
  await node.stop();
  await akamu(`restore ${root}/backup --force`);
  await node.start();
  assert.match(await akamu('status --json'), 'data-loss');
  await node.stop();
  const files = markerFiles();

  node.upgrade();
  for (let starts = 0; starts < 2; starts++) {
    await node.start();
    assert.equal(await crl(), { [stored]: 1, [listed!]: 4 });
    assert.match(await akamu('operator list'), /former +administrator +disabled/);
    const { missing } = JSON.parse(
      (await akamu('node accept-loss --dry-run --json')).split('would')[0]!,
    );
    assert.equal(missing.sort(), ['operator: jane', `revocation: ${unlisted}`]);
    await node.stop();
  }
  await node.start();
  await akamu(`revoke ${root}/3.crt`);
  assert.not.match(await akamu('node accept-loss --yes'), unlisted!);
  await node.stop();
  rmSync(`${node.databaseFile}.before-restore`);
  await akamu(`restore ${root}/backup --force`);
  await node.start();
  assert.is(Object.keys(await crl()).length, 3);
  assert.not.match(await akamu('node accept-loss --dry-run'), 'jane');
  assert.equal(markerFiles(), files);
});

test('what an earlier release has withdrawn after a rollback is journaled at the next upgrade', async () => {
  await akamu('node accept-loss --yes');
  await akamu(`backup ${root}/backup --force`);
  await node.stop();
  node = await AkamuProcess.create(OLD);
  await node.start();
  await akamu('eab create --kid lab');
  await akamu('eab revoke lab');
  await node.stop();
  node.upgrade();
  await node.start();
  const plan = () => akamu(`restore ${root}/backup --dry-run`);
  await node.until('journal it', async () =>
    (await plan()).includes('reapply revoked EAB key: lab'),
  );
  assert.not.match(await akamu('status --json'), /data-loss|journal-replaced/);
});

test('a node that joins with an empty database holds what a marker reports', async () => {
  await node.stop();
  // Only the first marker has a saved CRL, which names the issuer of one revocation.
  const names = markerFiles().map(([name]) => name!);
  const [first] = names.find((name) => name.endsWith('.crl'))!.split('.');
  for (const name of names) if (!name.startsWith(first!)) rmSync(join(node.caDirectory, name));
  rmSync(journalFileOf(node));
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
