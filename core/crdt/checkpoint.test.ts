// When a transfer resumes at its checkpoint, and when it has to start over.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { cursorFromJson, cursorToJson } from './delta.ts';
import { first } from './lattice.ts';
import { syncRequest } from './receive.ts';
import { serve } from './serve.ts';
import { Cluster, type Node } from './testing/cluster.ts';

const AT = '000000000001-0000-a';

function put(cluster: Cluster, node: Node, ids: string, note = '1'): void {
  for (const id of ids) cluster.put(node, 'account', id, { made: first(AT, id), 'x-note': note });
}

function fetch(cluster: Cluster, node: number, peer: number, deltas: number): void {
  for (let at = 0; at < deltas; at++) {
    cluster.requestSync(node, peer);
    cluster.deliver(cluster.wire.pop()!);
    cluster.deliver(cluster.wire.pop()!);
  }
}

/** Node 1 has fetched b and c from node 0, which updated a after a backup. */
function midTransfer() {
  const cluster = new Cluster(3);
  const [sender, receiver, third] = cluster.nodes as [Node, Node, Node];
  put(cluster, sender, 'abcde');
  const backup = { records: new Map(sender.records), metadata: new Map(sender.metadata) };
  put(cluster, sender, 'a', '2');
  fetch(cluster, 1, 0, 1);
  const remaining = (): string => {
    const request = syncRequest(receiver.state, 'n0');
    const delta = serve(sender.state, cluster.view(sender), request, { records: 99, bytes: 1e6 });
    return delta.records
      .map(({ id }) => id)
      .sort()
      .join('');
  };
  return { cluster, sender, receiver, third, backup, remaining };
}

test('a transfer resumes after both ends restart, and leaves no cursor behind', () => {
  const { cluster, sender, receiver, remaining } = midTransfer();
  cluster.restart(sender, false);
  cluster.restart(receiver, false);
  assert.is(remaining(), 'ade');
  fetch(cluster, 1, 0, 2);
  assert.is(receiver.state.seen.get('n0.i0'), 6);
  cluster.check(receiver);
  assert.not.ok(receiver.metadata.has('cursor/n0'));
});

test('a restored sender starts over, even after more writes and another restart', () => {
  const { cluster, sender, backup, remaining } = midTransfer();
  cluster.restart(Object.assign(sender, backup), false);
  put(cluster, sender, 'fg');
  assert.is(remaining(), 'abcdefg');
  cluster.restart(sender, false);
  assert.is(remaining(), 'abcdefg');
});

test("a sender with a copy of another node's database starts over", () => {
  const { cluster, sender, third, remaining } = midTransfer();
  fetch(cluster, 2, 0, 3);
  const { records, metadata } = third;
  cluster.restart(Object.assign(sender, { records, metadata }), false);
  assert.is(remaining(), 'abcde');
});

test('a checkpoint stays where it is while the sender is catching up', () => {
  const { cluster, sender, third, remaining } = midTransfer();
  put(cluster, third, 'wxyz');
  fetch(cluster, 0, 2, 1);
  fetch(cluster, 1, 0, 1);
  assert.is(remaining(), 'awx');
  cluster.keep(sender, { ...sender.state, generation: sender.state.generation + 1 });
  assert.is(remaining(), 'adewx');
});

test('a malformed stored cursor is ignored', () => {
  const { cluster, receiver, remaining } = midTransfer();
  receiver.metadata.set('cursor/n0', '{"boot":');
  cluster.restart(receiver, false);
  assert.is(remaining(), 'abcde');
});

test('a checkpoint with an impossible number is rejected', () => {
  const cursor = syncRequest(midTransfer().receiver.state, 'n0').cursor!;
  assert.ok(cursorFromJson(cursorToJson(cursor))?.checkpoint);
  for (const name of ['revision', 'total']) {
    for (const value of [-1, 0.5, Number.POSITIVE_INFINITY, '1']) {
      const checkpoint = { ...cursor.checkpoint!, [name]: value };
      assert.is(cursorFromJson(cursorToJson({ ...cursor, checkpoint })), undefined);
    }
  }
});

test('a checkpoint of a node without writes is accepted', () => {
  const cursor = syncRequest(midTransfer().receiver.state, 'n0').cursor!;
  const checkpoint = { ...cursor.checkpoint!, revision: 0, total: 0 };
  assert.is(cursorFromJson(cursorToJson({ ...cursor, checkpoint }))?.checkpoint?.total, 0);
});

test.run();
