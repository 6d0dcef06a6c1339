// "Undo it in a cluster" of docs/topics/security.md, on two nodes with one backup.
// .ci/stages/pages pastes it.

import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import * as assert from 'uvu/assert';
import { parseCrl } from '../../../io/pki/x509/crl-reader.ts';
import { allowWarnings, DATA_LOST, NODE_REMOVED } from '../../../io/testing/warnings.ts';
import { configAt } from '../../cli/testing/node-directory.ts';
import { fixSuite, shell } from '../../testing/fixes.ts';
import { FileNode } from '../cluster/testing/file-node.ts';
import { createCertificate } from './testing/host.ts';

const test = fixSuite();

const json = async (node: FileNode, line: string) =>
  JSON.parse((await node.run(...line.split(' '), '--json')).out);

async function revokedSerials({ file, data }: FileNode): Promise<readonly string[]> {
  const options = { ca: readFileSync(join(data, 'ca/root.pem')), servername: 'acme.test' };
  const request = get(`https://${configAt(file).listenAddr}/ca/crl`, { ...options, agent: false });
  const der = await buffer((await once(request, 'response'))[0]);
  return parseCrl(new Uint8Array(der)).revoked.map(({ serial }) => serial);
}

test("the thief's revocation is undone, and their certificate stays revoked", async () => {
  allowWarnings(
    'may be incomplete',
    'other nodes still have these changes',
    'the backup is missing changes made',
    'the backup is missing',
    'held withdrawals discarded',
    DATA_LOST,
    'message cannot be decrypted',
    NODE_REMOVED,
  );
  const a = await (await FileNode.create()).start();
  const b = await a.addPeer();
  const oldId = (await json(b, 'cluster status')).node;
  process.chdir(a.directory);
  const ours = await createCertificate('www');
  await shell(a, 'akamu backup akamu.backup');
  await shell(b, `akamu revoke ${ours} --reason keyCompromise`);
  const theirs = await createCertificate('thief');
  await shell(a, `akamu revoke ${theirs}`);
  await b.until('have both revocations', async () => (await revokedSerials(b)).length === 2);

  await shell(b, 'akamu cluster mark');
  await FileNode.stopAll();
  for (const name of readdirSync(b.data))
    if (name.startsWith('akamu.db')) rmSync(join(b.data, name));
  await shell(a, 'akamu restore akamu.backup --force');
  assert.match(await shell(a, 'akamu journal forget'), /their databases moved away.* discard/);
  await Promise.all([a.start(), b.start()]);
  const advice = await shell(b, 'akamu journal held');
  assert.match(advice, ours);
  assert.match(advice, /undoing a thief's work, repeat the command with --discard/);
  await shell(b, 'akamu journal held --discard');
  await shell(a, `akamu node remove -- ${oldId}`);
  await shell(a, 'akamu node accept-loss');

  await b.restart();
  for (const [node, peer] of [
    [a, b],
    [b, a],
  ] as const) {
    assert.equal(await revokedSerials(node), [theirs]);
    assert.is((await json(node, `cert show ${ours}`)).state, 'valid');
    const { members, removed } = await json(node, 'cluster status');
    assert.equal(
      [members.map((each: { node: string }) => each.node), removed],
      [[(await json(peer, 'cluster status')).node], [oldId]],
    );
    assert.not.match((await node.run('status')).out, /journal-held|data-loss/);
  }
});

test.run();
