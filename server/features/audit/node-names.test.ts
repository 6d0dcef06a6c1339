// The name of a node in the audit log, once it has become a cluster.

import * as assert from 'uvu/assert';
import { fixSuite, shell, singleNode } from '../../testing/fixes.ts';

const test = fixSuite();

test('events from single-node mode have the name of the node', async () => {
  const node = await (await singleNode()).start();
  await shell(node, 'akamu operator create before --role auditor');
  node.edit((text) => `${text}[gossip]\nnode_name = "node1"\n`);
  await node.restart();
  await shell(node, 'akamu operator create after --role auditor');
  await node.restart();

  const list = await shell(node, 'akamu audit list');
  const [, earlier] = / (node1\/\S{6}) .*operator before/.exec(list) ?? [];
  assert.ok(earlier, list);
  assert.match(list, / node1 .*operator after/);
  assert.match(await shell(node, `akamu audit list --node ${earlier}`), 'operator before');
  assert.match(await shell(node, 'akamu audit verify'), /^(?:node1.* are intact.*\n)+$/);
});

test.run();
