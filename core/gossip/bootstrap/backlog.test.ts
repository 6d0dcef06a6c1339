// A node that restarts far behind its peer.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { isInitialSyncDone } from '../readiness.ts';

/** All nodes but `a` restart with a backlog of 60 deltas. `b` then receives the first few. */
function catchingUp(...others: readonly string[]): Cluster {
  const cluster = new Cluster(['a', 'b', ...others], {}, { records: 1, bytes: 100_000 });
  cluster.run(3);
  const stopped = [...cluster.rigs].slice(1);
  for (const [name] of stopped) cluster.stop(name);
  for (let i = 0; i < 60; i++) Client.registered(cluster.rig('a'));
  for (const [name, { database, metadata }] of stopped) {
    cluster.restart(name, { database, metadata });
    for (let i = 0; i < 12; i++) cluster.hop(400);
  }
  return cluster;
}

function stateOfB(cluster: Cluster): string {
  const { unready, context } = cluster.rig('b').node;
  return unready ?? (context.gossip!.servesIncompleteData(context) ? 'incomplete' : 'complete');
}

/** The status for an unknown token. */
function logInAtB(cluster: Cluster): number {
  const proof = { kind: 'token', operator: 'x', credential: 'y' } as const;
  return cluster.rig('b').administer({ kind: 'identify', proof, isHereOnly: true })!.status;
}

test('a restarted node checks no token until its wait for silent peers is over', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  cluster.stop('a');
  const { database, metadata } = cluster.rig('b');
  cluster.restart('b', { database, metadata });
  assert.is(logInAtB(cluster), 503);
  cluster.run(3);
  assert.is(logInAtB(cluster), 401);
});

test('a node waits for as long as its backlog shrinks, and checks no token meanwhile', () => {
  const cluster = catchingUp();
  for (let i = 0; i < 60; i++) cluster.hop(1000);
  assert.is(stateOfB(cluster), 'catching up on missed writes');
  assert.is(logInAtB(cluster), 503);
  cluster.run(2);
  assert.is(stateOfB(cluster), 'complete');
  assert.is(logInAtB(cluster), 401);
});

test('a sync with a peer that is behind too does not end the wait', () => {
  const cluster = catchingUp('c');
  for (let i = 0; i < 20; i++) cluster.hop(400);
  assert.is(stateOfB(cluster), 'catching up on missed writes');
});

test('after a stall the node serves and reports incomplete data, until it has caught up', () => {
  const cluster = catchingUp();
  cluster.split(['a'], ['b']);
  cluster.run(28);
  assert.is(stateOfB(cluster), 'catching up on missed writes');
  cluster.run(4);
  assert.is(stateOfB(cluster), 'incomplete');
  cluster.heal();
  cluster.run(30);
  assert.is(stateOfB(cluster), 'complete');
});

test('a peer holds up a restarted node only until their first complete sync', () => {
  const { membership } = new Cluster(['a', 'b', 'c']).rig('b').node.context.gossip!;
  const sources = [{ peer: 'a', isUp: true }];
  const sync = { wasEstablished: true, knowsOfData: false, hasTimedOut: true, sources };
  assert.not(isInitialSyncDone({ ...sync, synced: new Set(['c']) }, membership));
  assert.ok(isInitialSyncDone({ ...sync, synced: new Set(['a', 'c']) }, membership));
});

test.run();
