import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { NodeDescriptor } from '../../gossip/members/descriptor.ts';
import { read } from '../../testing/client.ts';
import { Cluster, descriptorOf } from '../../testing/cluster.ts';

test("a node's former keys and this node's own keys are not registered again", () => {
  const rig = new Cluster(['a', 'b']).rig('a');
  const register = (descriptor: NodeDescriptor) => {
    return read(rig.administer({ kind: 'register', descriptor })!);
  };
  const older = descriptorOf('b');
  assert.is(register({ ...older, kem: 'bmV3', madeMs: older.madeMs + 1 }).status, 200);
  const refusal = register(older);
  assert.is(refusal.status, 409);
  assert.match(String(refusal.body['error']), /already has newer keys for that node/);
  assert.is(register(descriptorOf('a')).status, 409);
});

test('a removed node cannot remove or register others, since that would never replicate', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.rig('a').administer({ kind: 'remove', node: 'b' });
  cluster.run(3);
  const commands = [
    { kind: 'remove', node: 'c' },
    { kind: 'register', descriptor: descriptorOf('d') },
  ] as const;
  for (const command of commands) {
    const { status, body } = read(cluster.rig('b').administer(command)!);
    assert.is(status, 409);
    assert.match(String(body['error']), /this node was removed/);
  }
});

test.run();
