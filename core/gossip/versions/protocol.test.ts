// A node that speaks another protocol, in a small cluster.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { ValueOf } from '../../modules.ts';
import { incomingPoll } from '../../testing/calls.ts';
import { administer, Client } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { PROTOCOL } from './protocol.ts';

const REFUSAL = 'refusing a peer that speaks another protocol';

function restart(cluster: Cluster, node: string, protocol: number): void {
  const { database, metadata } = cluster.rig(node);
  cluster.protocols.set(node, protocol);
  cluster.restart(node, { database, metadata });
}

/** Node `c` has restarted with this protocol. */
function mixed(protocol: number): Cluster {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(3);
  restart(cluster, 'c', protocol);
  cluster.run(40);
  return cluster;
}

function memberOf(cluster: Cluster, node: string, peer: string) {
  const { members } = administer(cluster.rig(node), { kind: 'status' }).body as ValueOf<'status'>;
  return members.find((member) => member.node === peer)!;
}

function write(cluster: Cluster, node: string): void {
  cluster.rig(node).administer({ kind: 'note-notices', ids: [node], what: 'told', atMs: 1 });
}

/** The nodes whose write this node has. */
function writesAt(cluster: Cluster, node: string): readonly string[] {
  return ['a', 'b', 'c'].filter((id) => cluster.rig(node).database.has(`notice/${id}`));
}

for (const protocol of [0, PROTOCOL - 1, PROTOCOL + 1]) {
  test(`no record passes to or from a node of protocol ${protocol}, until it speaks ours`, () => {
    const cluster = mixed(protocol);
    for (const node of ['a', 'b', 'c']) write(cluster, node);
    cluster.run(60);
    assert.equal([writesAt(cluster, 'a'), writesAt(cluster, 'c')], [['a', 'b'], ['c']]);
    restart(cluster, 'c', PROTOCOL);
    cluster.run(2);
    for (const node of ['a', 'b', 'c']) assert.equal(writesAt(cluster, node), ['a', 'b', 'c']);
    const { reachable, otherProtocol } = memberOf(cluster, 'a', 'c');
    assert.equal([reachable, otherProtocol], [true, undefined]);
  });
}

test('both sides report the refusal once, and name the older node', () => {
  const cluster = mixed(PROTOCOL + 1);
  for (const [node, peer, protocol, older] of [
    ['a', 'c', PROTOCOL + 1, 'this node'],
    ['c', 'a', PROTOCOL, 'that node'],
  ] as const) {
    const { reachable, otherProtocol } = memberOf(cluster, node, peer);
    assert.equal([reachable, otherProtocol], [false, protocol]);
    const lines = cluster.rig(node).logs.filter(({ fields }) => fields?.['peer'] === peer);
    const problems = lines.filter(({ level }) => level !== 'info');
    assert.equal(
      problems.map(({ message }) => message),
      [REFUSAL],
    );
    assert.match(String(problems[0]!.fields!['fix']), `upgrade ${older}`);
  }
});

test('one direction of calls is enough for both sides to learn why', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  cluster.drops = (from) => from === 'a';
  restart(cluster, 'b', PROTOCOL + 1);
  cluster.run(5);
  assert.is(memberOf(cluster, 'a', 'b').otherProtocol, PROTOCOL + 1);
  assert.is(memberOf(cluster, 'b', 'a').otherProtocol, PROTOCOL);
});

test('nodes that were all upgraded sync, although their records name the old protocol', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(3);
  for (const node of ['a', 'b', 'c']) restart(cluster, node, PROTOCOL + 1);
  cluster.run(3);
  for (const node of ['a', 'b', 'c']) write(cluster, node);
  cluster.run(3);
  for (const node of ['a', 'b', 'c']) assert.equal(writesAt(cluster, node), ['a', 'b', 'c']);
});

test('a refused peer does not count as live, so no lease is left to it', () => {
  const { gossip, now } = mixed(PROTOCOL + 1).rig('a').node.context;
  assert.equal(gossip!.links.live(now.monoMs), ['b']);
});

test("a refused peer's forwarded requests and polls are turned away", () => {
  const rig = mixed(PROTOCOL + 1).rig('a');
  const web = { method: 'POST', target: '/acme/new-order', contentType: '', body: '' };
  const outcomeFrom = (from: string) => {
    const outcomes: unknown[] = [];
    rig.take(web, { from, isSpent: false }, (response) => outcomes.push(response.handedBack));
    const before = rig.effects.length;
    rig.submit(incomingPoll(1_000_000, from, {}));
    return [
      outcomes[0] === 'not taken',
      rig.effects.slice(before).some(({ kind }) => kind === 'reply'),
    ];
  };
  assert.equal(outcomeFrom('b'), [false, true]);
  assert.equal(outcomeFrom('c'), [true, false]);
});

test('a poll in another protocol is turned away, even before a sync has shown that', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  const rig = cluster.rig('a');
  const replies = [PROTOCOL, PROTOCOL + 1].map((protocol) => {
    rig.effects.length = 0;
    rig.submit(incomingPoll(1_000_000, 'b', { protocol }));
    return rig.effects.some(({ kind }) => kind === 'reply');
  });
  assert.equal(replies, [true, false]);
});

test('a nonce of a refused peer gets badNonce, and is not forwarded', () => {
  const cluster = mixed(PROTOCOL + 1);
  const client = Client.registered(cluster.rig('a'));
  const nonce = new Client(cluster.rig('c')).nonce();
  const { body } = client.post('/acme/new-order', {}, { nonce });
  assert.match(body['type'], 'badNonce');
  assert.not(cluster.rig('a').effects.some((each) => each.kind === 'call' && each.peer === 'c'));
});

test('a node of another protocol stops when it is removed', () => {
  const cluster = mixed(PROTOCOL + 1);
  assert.ok(cluster.rig('c').node.ready);
  cluster.rig('a').administer({ kind: 'remove', node: 'c' });
  cluster.run(40);
  assert.match(cluster.rig('c').node.unready!, 'removed');
});

test('a new node does not serve without the data of a cluster that it cannot sync with', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  cluster.protocols.set('c', PROTOCOL + 1);
  cluster.restart('c', {});
  cluster.run(120);
  assert.not(cluster.rig('c').node.ready);
  const refused = administer(cluster.rig('c'), { kind: 'stop-waiting' });
  assert.is(refused.status, 409);
  assert.match(refused.body['error'], 'runs an older release, which cannot sync with this node');
  assert.not(
    cluster.rig('c').logs.some(({ fields }) => /stop-waiting/.test(String(fields?.['fix']))),
  );
});

test('a rekey is refused while a member could not fetch its share', () => {
  const cluster = mixed(PROTOCOL - 1);
  const attempt = () => administer(cluster.rig('a'), { kind: 'rekey-members' });
  assert.match(attempt().body['error'], 'http://c runs an older release');
  restart(cluster, 'c', PROTOCOL);
  cluster.run(2);
  assert.is(attempt().status, 200);
});

test.run();
