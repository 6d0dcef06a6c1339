// When a node may take a new ID, and when that could only do damage.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { planRejoin, type RejoinState } from './rejoin.ts';

const nodes = (ids: string) => [...ids].map((node) => ({ node, url: `http://${node}` }));
const running = (ids: string) => new Map(nodes(ids).map(({ node, url }) => [node, url]));

/** The error for node `a`, or the removals that it would pass on. */
function outcome(members: string, removed: string, more: Partial<RejoinState> = {}): string {
  const plan = planRejoin({
    self: 'a',
    members: nodes(members),
    removed: nodes(removed),
    running: new Map(),
    failures: new Map(),
    isForced: false,
    peers: ['http://b'],
    discovery: true,
    voters: undefined,
    ...more,
  });
  return plan.ok ? `ok ${plan.value.removed.map(({ node }) => node)}`.trim() : plan.error;
}

test('a node that knows of its removal rejoins a running cluster', () => {
  assert.is(outcome('bc', 'a', { running: running('bc') }), 'ok');
  assert.is(outcome('b', 'ac', { running: running('b') }), 'ok c');
});

test('a node that has removed others need not know of its own removal', () => {
  assert.is(outcome('a', 'b'), 'ok b');
  assert.is(outcome('ab', 'cd'), 'ok c,d');
});

test('a member of a working cluster keeps its ID', () => {
  assert.match(outcome('ab', ''), 'still a member');
  assert.match(outcome('ab', 'c', { running: running('b') }), 'still a member');
});

test('it is refused while a removed node or a copy runs, but not for a successor', () => {
  assert.match(outcome('a', 'b', { running: running('b') }), 'would stop the node at http://b');
  assert.match(outcome('', 'ab', { running: running('b') }), 'would stop the node at http://b');
  assert.match(outcome('a', 'b', { running: running('a') }), 'a copy of this node');
  assert.is(outcome('a', 'b', { running: new Map([['new', 'http://b']]) }), 'ok b');
});

test('the node must have a peer to call', () => {
  assert.match(outcome('a', 'b', { peers: [] }), 'no peer');
  assert.match(outcome('b', 'a', { peers: [], discovery: false }), 'no peer');
  assert.is(outcome('b', 'a', { peers: [] }), 'ok');
});

test('the other members must be able to continue the issuance log', () => {
  for (const voters of ['b', 'ab', 'bc', 'abc'])
    assert.is(outcome('bc', 'a', { voters: [...voters] }), 'ok');
  for (const voters of ['a', 'ab', 'abc', 'abcd'])
    assert.match(outcome('cd', 'ab', { voters: [...voters] }), 'log cannot continue');
});

test("only an unidentified server at a removed node's URL needs --force", () => {
  const atB = (isListening: boolean) => ({
    failures: new Map([['http://b', { reason: 'failed', isListening }]]),
  });
  assert.is(outcome('a', 'b', atB(true)), 'cannot identify the server at http://b (failed)');
  assert.is(outcome('a', 'b', { ...atB(true), isForced: true }), 'ok b');
  assert.is(outcome('a', 'b', atB(false)), 'ok b');
  assert.is(outcome('b', 'a', atB(true)), 'ok');
  assert.match(outcome('a', 'b', { running: running('b'), isForced: true }), 'would stop');
});

test.run();
