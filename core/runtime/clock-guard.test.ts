import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../lib/time.ts';
import { Cluster } from '../testing/cluster.ts';
import { Rig } from '../testing/rig.ts';
import { clockDoubt } from './clock-guard.ts';

const MINUTE_MS = 60_000;

function doubtOf(rig: Rig, skewedPeers?: readonly string[]): string | undefined {
  return clockDoubt(rig.node.context, skewedPeers);
}

test('a jump is logged, and the clock is trusted again once it is corrected', () => {
  const rig = new Rig();
  rig.jumpClock(30 * DAY_MS);
  assert.is(doubtOf(rig), 'the clock jumped 30 days ahead');
  rig.jumpClock(-30 * DAY_MS);
  assert.is(doubtOf(rig), undefined);
  const jumps = rig.logs.filter(({ message }) => message === 'the clock jumped');
  assert.equal(
    jumps.map(({ fields }) => fields['by']),
    ['30 days ahead', '30 days back'],
  );
});

test('jumps add up, and a single node trusts its clock an hour after the last', () => {
  const rig = new Rig();
  rig.jumpClock(-6 * MINUTE_MS);
  rig.advance(30 * MINUTE_MS);
  assert.is(doubtOf(rig), undefined);
  rig.jumpClock(-6 * MINUTE_MS);
  rig.advance(59 * MINUTE_MS);
  assert.is(doubtOf(rig), 'the clock jumped 12 minutes back');
  rig.advance(MINUTE_MS);
  assert.is(doubtOf(rig), undefined);
});

test('a clock is not trusted while most peers disagree, and at once when one agrees', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const doubts = () => [...cluster.rigs.values()].map((rig) => doubtOf(rig));
  const outvoted = 'the clock disagrees with 2 other nodes';
  cluster.rig('a').jumpClock(DAY_MS);
  for (const rig of cluster.rigs.values()) rig.advance(120 * MINUTE_MS);
  cluster.run(5);
  assert.equal(doubts(), [outvoted, undefined, undefined]);
  cluster.rig('b').jumpClock(DAY_MS);
  cluster.run(5);
  assert.equal(doubts(), [undefined, undefined, outvoted]);
});

test('a peer that disagrees counts for an hour, or as long as the host reports it', () => {
  const cluster = new Cluster(['a', 'b']);
  const rig = cluster.rig('a');
  cluster.rig('b').jumpClock(DAY_MS);
  cluster.run(5);
  cluster.stop('b');
  rig.advance(59 * MINUTE_MS);
  assert.ok(doubtOf(rig));
  rig.advance(MINUTE_MS);
  assert.not(doubtOf(rig));
  assert.ok(doubtOf(rig, ['b']));
});

test('small jumps that keep coming do not prolong the wait', () => {
  const rig = new Rig();
  rig.jumpClock(DAY_MS);
  for (let i = 0; i < 3; i++) {
    assert.ok(doubtOf(rig));
    rig.advance(20 * MINUTE_MS);
    rig.jumpClock(2 * MINUTE_MS);
  }
  assert.is(doubtOf(rig), undefined);
});

/** The next process of a node, which starts `laterMs` later by its wall clock. */
function restarted({ database, metadata, now }: Rig, laterMs: number): Rig {
  return new Rig({ database, metadata, wallMs: now.wallMs + laterMs });
}

test('a doubt survives restarts, and ends after an hour of steady running', () => {
  let rig = new Rig();
  rig.jumpClock(30 * DAY_MS);
  rig.advance(59 * MINUTE_MS);
  rig = restarted(restarted(rig, DAY_MS), 0);
  rig.advance(59 * MINUTE_MS);
  assert.is(doubtOf(rig), 'the clock jumped 30 days ahead');
  rig.advance(MINUTE_MS);
  assert.is(doubtOf(restarted(rig, 0)), undefined);
});

test('a doubt ends if the clock is set back while the node is down', () => {
  const rig = new Rig();
  rig.jumpClock(30 * DAY_MS);
  assert.is(doubtOf(restarted(rig, -10 * DAY_MS)), 'the clock jumped 20 days ahead');
  assert.is(doubtOf(restarted(rig, -30 * DAY_MS + MINUTE_MS)), undefined);
});

test('a correction ends a doubt, however long before the restart the jump was', () => {
  const rig = new Rig();
  rig.jumpClock(DAY_MS);
  rig.advance(40 * MINUTE_MS);
  assert.is(doubtOf(restarted(rig, MINUTE_MS - DAY_MS)), undefined);
});

test('a node that its peers have stopped doubts its clock after a restart without them', () => {
  const rig = new Rig();
  rig.submit({ kind: 'probe-peers', hasStopped: true });
  assert.is(doubtOf(restarted(rig, 0)), 'other nodes have disagreed with the clock');
});

test('a confirmation ends once the peers agree', () => {
  const cluster = new Cluster(['a', 'b']);
  const rig = cluster.rig('a');
  cluster.rig('b').jumpClock(DAY_MS);
  cluster.run(2);
  rig.administer({ kind: 'confirm-clock', timeMs: rig.now.wallMs });
  const doubtAfter = (jumpMs: number) => {
    cluster.rig('b').jumpClock(jumpMs);
    cluster.run(2);
    return doubtOf(rig);
  };
  assert.equal([0, -DAY_MS, DAY_MS].map(doubtAfter), [
    undefined,
    undefined,
    'the clock disagrees with 1 other node',
  ]);
});

test('an operator ends a doubt by confirming the time that the node shows', () => {
  const rig = new Rig();
  rig.jumpClock(DAY_MS);
  const confirm = (timeMs: number) => rig.administer({ kind: 'confirm-clock', timeMs })?.status;
  assert.is(confirm(rig.now.wallMs - DAY_MS), 409);
  assert.ok(doubtOf(rig));
  assert.is(confirm(rig.now.wallMs), 200);
  assert.is(doubtOf(restarted(rig, 0)), undefined);
  assert.is(doubtOf(rig), undefined);
  rig.jumpClock(DAY_MS);
  assert.ok(doubtOf(rig), 'the next jump is not covered');
});

test('a doubt that peers have ended stays ended', () => {
  const cluster = new Cluster(['a', 'b']);
  for (const rig of cluster.rigs.values()) rig.jumpClock(DAY_MS);
  assert.ok(doubtOf(cluster.rig('a')));
  cluster.run(2);
  assert.is(doubtOf(restarted(cluster.rig('a'), 0)), undefined);
});

test.run();
