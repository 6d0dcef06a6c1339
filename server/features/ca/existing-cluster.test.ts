// A node that has lost its files or its database does not start afresh as if nothing had happened.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { FileNode } from '../cluster/testing/file-node.ts';
import { Host } from '../journal/testing/host.ts';

const NO_CA = /cert\.pem is missing/;

test.after.each(FileNode.stopAll);

async function refusesToStart(node: FileNode, reason: RegExp): Promise<void> {
  const { code, out } = await node.run('config', 'check', '--json');
  assert.is(code, 1, out);
  assert.match(out, reason);
  assert.match(await node.launch().then(() => 'started', String), reason);
}

test('a member needs its cluster secret, and without its data it creates no key', async () => {
  allowWarnings('no server is listening');
  const node = await (await FileNode.create()).start();
  await node.stop();
  new Host(node.data, 'akamu').sql("UPDATE meta SET value = 'later' WHERE key = 'cluster-secret'");
  await refusesToStart(node, /a cluster secret that is not in/);
  const log = '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\n';
  node.edit((text) => `${text.replace('akamu.db', 'new.db')}existing_cluster = true\n${log}`);
  await refusesToStart(node, /log-key\.pem.*copy it from another node/s);
  for (const name of ['key', 'cert']) rmSync(join(node.data, `ca/${name}.pem`));
  await refusesToStart(node, NO_CA);
  await node.loseVolume();
  await refusesToStart(node, NO_CA);
});

test.run();
