import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Schema } from '../../crdt/schema.ts';
import { NODE } from '../members/descriptor.ts';
import { Bootstrap } from './bootstrap.ts';

const SECOND = 1000;
const SCHEMA = new Schema([NODE]);

/** The peers found so far, and how many others remain. */
function peerState(peers: readonly string[], unknown: number): Parameters<Bootstrap['advance']>[1] {
  return {
    peers,
    unknownUrls: Array(unknown).fill('http://x'),
    urlOf: (node) => `http://${node}`,
    indirectUrls: [],
    isPassive: false,
    isLoaded: true,
  };
}

test('a node with a new database never serves until it has reached a peer', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  assert.is(bootstrap.advance(false, peerState(['b'], 1), 0), false);
  assert.is(bootstrap.advance(false, peerState(['b'], 1), 1e9), false);
});

test('a node is not ready before it has loaded the members', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  assert.not(bootstrap.advance(false, { ...peerState([], 0), isLoaded: false }, 0));
  assert.not(bootstrap.advance(false, peerState(['b'], 0), 1));
});

test('an equally new peer does not count as up to date while others may still appear', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  bootstrap.noteSynced('b', false, 0);
  assert.is(bootstrap.advance(false, peerState(['b'], 1), 29 * SECOND), false);
  assert.is(bootstrap.advance(false, peerState(['b'], 1), 1e9), false, 'after the timeout');
});

test('new nodes start serving together once all have made contact', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  bootstrap.noteSynced('b', false, 0);
  assert.is(bootstrap.advance(false, peerState(['b', 'c'], 0), 1), false);
  bootstrap.noteSynced('c', false, 1);
  assert.is(bootstrap.advance(false, peerState(['b', 'c'], 0), 2), true);
});

test('a node that knows of data waits for an established peer or an operator', () => {
  for (const end of ['peer', 'operator']) {
    const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
    bootstrap.noteSynced('b', false, 1);
    assert.not(bootstrap.advance(false, peerState(['b'], 1), 1e9, true), 'after the timeout');
    assert.not(bootstrap.advance(false, peerState(['b'], 0), 1e9, true), 'with only new peers');
    assert.not(bootstrap.advance(false, peerState([], 0), 1e9, true), 'without peers');
    if (end === 'peer') bootstrap.noteSynced('c', true, 1e9);
    else bootstrap.stopWaiting(1e9);
    assert.ok(bootstrap.advance(false, peerState([], 0), 1e9, true));
  }
});

test('a node with a new database serves once it has caught up with a serving node', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  bootstrap.noteSynced('b', true, 0);
  assert.is(bootstrap.advance(false, peerState(['b', 'c'], 3), 1), true);
});

test('a node that has served before waits two intervals for a peer, then serves', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  assert.is(bootstrap.advance(true, peerState(['b'], 0), 5 * SECOND), false);
  assert.is(bootstrap.advance(true, peerState(['b'], 0), 34 * SECOND), false);
  assert.is(bootstrap.advance(true, peerState(['b'], 0), 35 * SECOND), true);
  const other = new Bootstrap(SCHEMA, 15 * SECOND);
  assert.is(other.advance(true, peerState(['b'], 0), 0), false);
  other.noteSynced('b', false, 1);
  assert.is(other.advance(true, peerState(['b', 'c'], 0), 2), true);
});

test('a node without peers serves, and keeps serving when peers are added', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  assert.is(bootstrap.advance(false, peerState([], 0), 0), true);
  assert.is(bootstrap.advance(false, peerState(['b'], 0), 1), true);
});

test('readiness is checked on contact with a peer and when the wait times out', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  const look = (monoMs: number): number => {
    bootstrap.advance(false, peerState(['b'], 1), monoMs);
    bootstrap.scheduleCheck(monoMs);
    return bootstrap.nextMonoMs;
  };
  assert.is(look(0), 30 * SECOND);
  bootstrap.noteSynced('b', false, 5 * SECOND);
  assert.is(bootstrap.nextMonoMs, 5 * SECOND);
  assert.is(look(5 * SECOND), 30 * SECOND);
  assert.is(look(30 * SECOND), Number.POSITIVE_INFINITY);
});

test('first contact with a peer counts only once', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  assert.is(bootstrap.noteSynced('b', true, 0), true);
  assert.is(bootstrap.noteSynced('b', true, 1), false);
});

test('a waiting node says whether any peer has synced with it', () => {
  const bootstrap = new Bootstrap(SCHEMA, 15 * SECOND);
  assert.is(bootstrap.waitsFor(false, false), 'waiting for the first sync with a peer');
  bootstrap.noteSynced('b', false, 0);
  assert.is(
    bootstrap.waitsFor(false, false),
    'waiting for the first sync with the remaining peers',
  );
});

test.run();
