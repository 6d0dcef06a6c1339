// What a node says about a record that it does not have, while a peer is down.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../lib/limits.ts';
import type { Command } from '../modules.ts';
import { Client, read } from '../testing/client.ts';
import { Cluster, urlOf } from '../testing/cluster.ts';
import { refused } from '../testing/expect.ts';
import type { Rig } from '../testing/rig.ts';

const MISSING: readonly Command[] = [
  { kind: 'revoke', serial: 'ab' },
  { kind: 'deactivate', account: 'nobody' },
  { kind: 'revoke-eab', kid: 'nothing' },
  { kind: 'disable-operator', operator: 'nobody' },
  { kind: 'remove', node: 'nobody' },
];
const REPLY = { kind: 'mail-reply', token: 'A'.repeat(48), from: 'a@example.com' } as const;

/** A node whose only peer has been down for a long time, or is up. */
function node(isPeerUp: boolean): Rig {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(2);
  if (!isPeerUp) cluster.stop('b');
  cluster.run(LIMITS.recentlyGoneMs / 1000 + 5);
  return cluster.rig('a');
}

test('no command reports a record as missing until every member has answered', () => {
  const [whole, alone] = [node(true), node(false)];
  for (const command of MISSING) {
    assert.is(read(whole.administer(command)!).body['code'], 'not_found', command.kind);
    const { body } = read(alone.administer(command)!);
    assert.is(body['code'], 'peers_unreachable', command.kind);
    assert.match(body['error'], `but ${urlOf('b').split('/')[2]} is unreachable`);
  }
});

test('the mail server must keep an unknown reply, unless no node could have sent its token', () => {
  assert.is(node(true).administer(REPLY)!.status, 200);
  const alone = node(false);
  assert.is(alone.administer(REPLY)!.status, 503);
  assert.is(alone.administer({ ...REPLY, token: 'x' })!.status, 200);
});

test('the status of an unknown certificate waits for every member', () => {
  assert.is(new Client(node(true)).get('/ca/default/status/ab').status, 404);
  assert.is(new Client(node(false)).get('/ca/default/status/ab').status, 503);
});

test('an error that does not wait says that a node is unreachable', () => {
  const [whole, alone] = [new Client(node(true)), new Client(node(false))];
  for (const path of ['/acme/renewal-info/AA.AQ', '/ca/default.abcdef/crl']) {
    refused(whole.get(path), 'malformed', /not found$/, 404);
    refused(alone.get(path), 'malformed', /not found .a cluster node is unreachable/, 404);
  }
  const proof = { kind: 'token', operator: 'nobody', credential: 'x' } as const;
  const { status, body } = read(alone.rig.administer({ kind: 'identify', proof })!);
  assert.is(status, 401);
  assert.match(body['fix'], 'a node is unreachable');
});

test.run();
