// What `akamu ready --wait` waits for, and when it must not wait.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Cluster, urlOf } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import type { LogStatus } from './status.ts';
import { LOG } from './testing/logged.ts';

const HOURLY = { ...LOG, intervalMs: 3_600_000 };

function formed(names: string): Cluster {
  const cluster = new Cluster([...names], { policy: { log: HOURLY } }, undefined, true);
  cluster.run(4);
  return cluster;
}

function status(rig: Rig): LogStatus {
  return JSON.parse(String(rig.administer({ kind: 'log-status' })!.body));
}

function votersOf(rig: Rig): string {
  return status(rig)
    .voters.map(({ node }) => node)
    .join(' ');
}

/** Replaces a node at its URL, and returns the first state in which the new one does not wait. */
function rebuild(cluster: Cluster, old: string): string {
  cluster.stop(old);
  cluster.add(`${old}2`, urlOf(old));
  cluster.routes.set(urlOf(old), () => `${old}2`);
  return settle(cluster, `${old}2`);
}

function settle(cluster: Cluster, node: string): string {
  const rig = cluster.rig(node);
  const state = () => (rig.node.ready ? status(rig).tolerance.state : 'settling');
  for (let left = 500; left > 0 && state() === 'settling'; left--) cluster.hop(10);
  return state();
}

test('the log survives rebuilding every node, each the moment that the last stops waiting', () => {
  for (const order of ['abc', 'cba']) {
    const cluster = formed('abc');
    for (const old of order) assert.is(rebuild(cluster, old), 'full', old);
    assert.is(votersOf(cluster.rig(`${order.at(-1)}2`)), 'a2 b2 c2');
  }
});

test('one of two nodes is rebuilt: it does not wait until the old one is removed', () => {
  const cluster = formed('ab');
  assert.is(rebuild(cluster, 'b'), 'blocked');
  cluster.run(4);
  assert.equal(status(cluster.rig('b2')).requiredVoters, ['a']);
  cluster.rig('b2').administer({ kind: 'remove', node: 'b' });
  assert.is(settle(cluster, 'b2'), 'full');
  assert.is(votersOf(cluster.rig('b2')), 'a b2');
});

test('a new node does not wait for a log that has lost its majority', () => {
  const cluster = formed('abc');
  cluster.stop('b');
  assert.is(rebuild(cluster, 'c'), 'degraded');
});

test('a new node does not wait for a sole voter that has lost its votes', () => {
  const cluster = formed('a');
  const { database, metadata } = cluster.rig('a');
  cluster.restart('a', { database, metadata, policy: { log: { ...HOURLY, voteFile: 'a 99\n' } } });
  cluster.add('b', urlOf('b'));
  assert.is(settle(cluster, 'b'), 'degraded');
});

test('a restarted node does not wait for a voter that is down', () => {
  const cluster = formed('abc');
  const { database, metadata, voteFile } = cluster.rig('b');
  cluster.stop('c');
  cluster.restart('b', { database, metadata, policy: { log: { ...HOURLY, voteFile: voteFile! } } });
  assert.is(settle(cluster, 'b'), 'degraded');
});

test('a restored node waits until it has recovered its votes', () => {
  const cluster = formed('abc');
  cluster.restart('a', { policy: { log: { ...HOURLY, voteFile: cluster.rig('a').voteFile! } } });
  assert.is(settle(cluster, 'a'), 'full');
  assert.ok(status(cluster.rig('a')).voters.every(({ votes }) => votes));
});

test('a node that enables the log long after it joined becomes a voter at once', () => {
  const cluster = formed('a');
  cluster.restart('b', { policy: {} });
  cluster.run(70);
  const { database, metadata } = cluster.rig('b');
  cluster.restart('b', { database, metadata });
  assert.is(settle(cluster, 'b'), 'full');
  assert.is(votersOf(cluster.rig('b')), 'a b');
});

test('a voter whose place a new node has taken votes again when it returns', () => {
  const cluster = formed('abc');
  cluster.split([...'abd'], ['c']);
  cluster.add('d', urlOf('d'));
  cluster.run(70);
  assert.is(votersOf(cluster.rig('d')), 'a b d');
  cluster.heal();
  // The longest back-off, and the change itself.
  cluster.run(25);
  assert.is(votersOf(cluster.rig('c')), 'a b c d');
});

test('a single node never waits', () => {
  const rig = new Rig({ node: 'a', policy: { log: HOURLY } });
  rig.advance(1000);
  assert.is(status(rig).tolerance.state, 'full');
});

test.run();
