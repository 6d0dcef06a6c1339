// A database holds a record that peers reject, as earlier releases could commit.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Timestamp } from '../../crdt/hlc.ts';
import { first, type Last, last } from '../../crdt/lattice.ts';
import { changedMetadata } from '../../crdt/metadata.ts';
import { type Fields, keyText } from '../../crdt/record.ts';
import { write } from '../../crdt/replica.ts';
import { Client, read } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { SET_ASIDE } from './set-aside.ts';

type Change = (at: Timestamp) => Fields;

const CREATE = {
  kind: 'create-operator',
  operator: 'ann',
  name: 'ann',
  role: 'administrator',
  credential: 'x'.repeat(43),
} as const;

/** Restarts a stopped node with one more write, which nothing has checked. */
function poison(cluster: Cluster, node: string, kind: string, id: string, change: Change) {
  const { database, metadata, node: core } = cluster.rig(node);
  const { replica, gossip } = core.context;
  const before = database.get(`${kind}/${id}`);
  const { at } = cluster.rig(node).record('node', node).fields['descriptor'] as Last;
  const { state, put } = write(replica, gossip!.hash, [{ kind, id, before, fields: change(at) }]);
  database.set(keyText(put[0]!), put[0]!);
  for (const [name, value] of changedMetadata(replica, state)) metadata.set(name, value!);
  cluster.restart(node, { database, metadata });
}

function errors(cluster: Cluster, node: string) {
  return cluster.rig(node).logs.filter(({ level }) => level === 'error' || level === 'warn');
}

function digestsAgree(cluster: Cluster): boolean {
  return [...cluster.rigs].every(([name, { node }]) => {
    const peers = [...cluster.rigs.keys()].filter((peer) => peer !== name);
    return peers.every((peer) => node.context.gossip!.links.to(peer).history.agrees);
  });
}

test('a record with an invalid ID is logged and copied, and later writes replicate', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const spec = { ca: 'Akamu CA', atMs: 1, pem: 'certificate' };
  poison(cluster, 'a', 'ca-file', 'Akamu CA/x', (at) => ({ made: first(at, spec) }));
  cluster.run(3);
  const a = cluster.rig('a');
  const { kid } = Client.registered(a);
  cluster.run(3);

  assert.ok(cluster.rig('b').record('account', kid.split('/').at(-1)!));
  assert.ok(digestsAgree(cluster));
  assert.equal(
    errors(cluster, 'a').map(({ message, fields }) => [message, fields]),
    [['set aside an invalid record', { kind: 'ca-file', id: 'Akamu CA/x', field: 'id' }]],
  );
  assert.equal([...errors(cluster, 'b'), ...errors(cluster, 'c')], []);
  assert.not(a.database.has('ca-file/Akamu CA/x'));
  const [copy] = a.select({ kind: SET_ASIDE, limit: 9 });
  assert.equal(JSON.parse(copy!.fields['json'] as string).made.value, spec);
  assert.is(a.node.gauges.setAside, 1);
});

test('a peer gives back the last valid version', () => {
  const cluster = new Cluster(['a', 'b']);
  const id = Client.registered(cluster.rig('a')).kid.split('/').at(-1)!;
  cluster.run(2);
  const valid = cluster.rig('b').record('account', id).fields;
  poison(cluster, 'a', 'account', id, (at) => ({ contact: last(valid['contact'], at, 7) }));
  cluster.run(8);
  assert.equal(cluster.rig('a').record('account', id).fields, valid);
  assert.ok(digestsAgree(cluster));
});

test('a deletable record that is set aside is not treated as deleted', () => {
  const cluster = new Cluster(['a', 'b']);
  assert.is(read(cluster.rig('a').administer(CREATE)!).status, 200);
  cluster.run(2);
  const { id, fields: valid } = cluster.rig('b').record('operator', 'ann');
  poison(cluster, 'a', 'operator', id, (at) => ({ role: last(valid['role'], at, 7) }));
  cluster.run(8);
  for (const rig of cluster.rigs.values()) assert.equal(rig.record('operator', id).fields, valid);
  assert.ok(digestsAgree(cluster));
});

test('an invalid record that a key scan comes across does not stop the repair', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.rig('a').administer(CREATE);
  cluster.run(2);
  // The row changes under its old dot, so only a full sync sends it.
  const { database, metadata } = cluster.rig('a');
  const row = cluster.rig('a').record('operator', 'ann');
  database.set(keyText(row), { ...row, fields: { ...row.fields, ended: -1 } });
  cluster.restart('a', { database, metadata });
  cluster.run(10);
  for (const rig of cluster.rigs.values())
    assert.equal(rig.record('operator', row.id).fields, row.fields);
  assert.ok(digestsAgree(cluster));
  assert.not(errors(cluster, 'b').some(({ message }) => /invalid/.test(message)));
});

test.run();
