// A node makes a backup only once it has its cluster's data.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { fixSuite, singleNode } from '../../testing/fixes.ts';
import { FileNode } from '../cluster/testing/file-node.ts';

const test = fixSuite();

const backupOf = (node: FileNode) => join(node.directory, 'akamu.backup');

async function backUp(node: FileNode): Promise<void> {
  const { code, err } = await node.run('backup', backupOf(node), '--force');
  assert.is(code, 0, err);
}

test('a rebuilt node replaces no backup until it has copied the data, running or not', async () => {
  allowWarnings('message cannot be decrypted');
  const a = await (await FileNode.create()).start();
  const b = await a.addPeer();
  await a.stop();
  await backUp(b);
  const good = readFileSync(backupOf(b));
  await b.loseVolume();
  b.copyKeys(a);
  await b.launch();
  for (const file of [backupOf(b), join(b.directory, 'new.backup')]) {
    const { code, err } = await b.run('backup', file, '--force');
    assert.is(code, 1);
    assert.match(err, "has not yet copied its cluster's data");
    await b.stop();
  }
  assert.ok(good.equals(readFileSync(backupOf(b))), 'the earlier backup must be unchanged');
  assert.not(existsSync(join(b.directory, 'new.backup')));
  await a.launch();
  await b.start();
  await backUp(b);
});

test('a first node makes backups before its peers have joined', async () => {
  allowWarnings('message cannot be decrypted');
  await backUp(await (await FileNode.create()).start());
});

test('so does a new single node, also once it is configured for a cluster', async () => {
  const node = await (await singleNode()).start();
  await backUp(node);
  assert.is((await node.run('cert', 'create', 'www.example.com')).code, 0);
  node.edit((text) => `${text}[gossip]\npeers = ["http://127.0.0.1:1"]\n`);
  await backUp(node);
});

test.run();
