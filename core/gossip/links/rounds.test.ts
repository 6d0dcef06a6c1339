import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { EMPTY_VECTOR } from '../../crdt/version-vector.ts';
import { LIMITS } from '../../lib/limits.ts';
import { CALL_GRACE_MS, Rounds } from './rounds.ts';

const { pushBurst: BURST, pushPaceMs: CALM_MS, pushDelayMs: DEBOUNCE_MS } = LIMITS;
const AWAITED_MS = CALM_MS + CALL_GRACE_MS;

const PEERS = ['b', 'c', 'd', 'e'];

function rounds(fanOut = 0, peers: readonly string[] = PEERS): Rounds {
  return new Rounds({ peers, intervalMs: 1000, fanOut }, 7);
}

/** Runs each round when it is due, and answers every sync request immediately. */
function contactedPeers(schedule: Rounds, count: number): readonly (readonly string[])[] {
  return Array.from({ length: count }, () => {
    const peers = schedule.due(schedule.nextMonoMs, EMPTY_VECTOR);
    for (const peer of peers) schedule.noteResponse(peer, 0);
    return peers;
  });
}

test('without peers there is never a round', () => {
  assert.is(rounds(0, []).nextMonoMs, Number.POSITIVE_INFINITY);
  assert.equal(rounds(0, []).due(1e9, EMPTY_VECTOR), []);
});

test('fan_out 0 syncs with every peer in every round', () => {
  for (const peers of contactedPeers(rounds(), 5)) assert.equal([...peers].sort(), PEERS);
});

test('rounds run once per interval, slightly early because of jitter', () => {
  const schedule = rounds();
  schedule.due(0, EMPTY_VECTOR);
  const moments = Array.from({ length: 50 }, () => {
    const before = schedule.nextMonoMs;
    schedule.due(before, EMPTY_VECTOR);
    return schedule.nextMonoMs - before;
  });
  assert.ok(
    moments.every((ms) => ms > 750 && ms <= 1000),
    moments.join(),
  );
  assert.ok(new Set(moments).size > 10, 'they are not all the same');
});

test('with a fan-out no peer is left out for longer than a rotation', () => {
  for (const fanOut of [1, 2, 3]) {
    const order = contactedPeers(rounds(fanOut), 60).flat();
    for (let i = 0; i + 2 * PEERS.length <= order.length; i++) {
      const window = new Set(order.slice(i, i + 2 * PEERS.length));
      assert.is(window.size, PEERS.length, `fan-out ${fanOut} at ${i}`);
    }
  }
});

test('a peer gets no new request while one is in flight, until it times out', () => {
  const schedule = rounds(0, ['b']);
  assert.equal(schedule.due(0, EMPTY_VECTOR), ['b']);
  assert.is(schedule.beginRequest('b', 500), false);
  assert.is(schedule.beginRequest('b', 29_999), false);
  assert.is(schedule.beginRequest('b', 30_000), true);
});

test('the back-off after invalid responses grows to 20 intervals, and ends with a valid one', () => {
  const schedule = rounds(0, ['b']);
  const pauses: number[] = [];
  let now = 0;
  for (let i = 0; i < 12; i++) {
    schedule.noteFailure('b', now, true);
    const failedAt = now;
    while (!schedule.beginRequest('b', now)) now += 50;
    pauses.push(now - failedAt);
  }
  assert.ok(pauses[0]! <= 1_000 && pauses[11]! >= 15_000, pauses.join());
  assert.ok(Math.max(...pauses) <= 20_000, pauses.join());
  schedule.noteResponse('b', now);
  assert.is(schedule.beginRequest('b', now), true);
});

test('an unreachable peer is retried quickly at first, then once in each interval', () => {
  for (const fanOut of [0, 1]) {
    const schedule = new Rounds({ peers: PEERS, intervalMs: 15_000, fanOut }, 7);
    const requests: number[] = [];
    while (schedule.nextMonoMs < 86_400_000) {
      const monoMs = schedule.nextMonoMs;
      for (const peer of schedule.due(monoMs, EMPTY_VECTOR)) {
        schedule.noteFailure(peer, monoMs);
        if (peer === 'b') requests.push(monoMs);
      }
    }
    const pauses = requests.slice(1).map((monoMs, at) => monoMs - requests[at]!);
    assert.ok(pauses[0]! <= 250, 'it may be there in a moment');
    assert.ok(pauses.every((ms) => ms <= 15_000));
    assert.ok(pauses.slice(6).every((ms) => ms >= 11_250));
  }
});

test('an unresponsive peer is retried as soon as it makes contact', () => {
  const schedule = rounds(0, ['b']);
  for (let count = 0; count < 9; count++) schedule.noteFailure('b', 0);
  assert.equal(schedule.due(500, EMPTY_VECTOR), []);
  schedule.links.to('b').noteSync(501, undefined);
  assert.is(schedule.nextMonoMs, 501);
  assert.equal(schedule.due(501, EMPTY_VECTOR), ['b']);
  assert.ok(schedule.nextMonoMs > 501, 'once');
});

test('a former peer is not called', () => {
  const rounds = new Rounds({ peers: ['a', 'b'], intervalMs: 1000, fanOut: 0 }, 1);
  rounds.keep(['b']);
  assert.equal([rounds.beginRequest('a', 0), rounds.beginRequest('b', 0)], [false, true]);
});

test('a new peer triggers a round immediately', () => {
  const schedule = rounds(0, ['b']);
  schedule.due(0, EMPTY_VECTOR);
  schedule.keep(['b', 'c']);
  assert.equal(schedule.due(1, EMPTY_VECTOR), ['c']);
});

test('a peer in back-off is live again when it calls', () => {
  const schedule = rounds(0, ['b']);
  for (let count = 0; count < 5; count++) schedule.noteFailure('b', 0);
  assert.not(schedule.beginRequest('b', 1));
  assert.not(schedule.links.to('b').mayBeUp());
  schedule.links.to('b').noteSync(2, undefined);
  assert.ok(schedule.links.to('b').mayBeUp());
  assert.ok(schedule.beginRequest('b', 3));
});

test('calls from a peer do not show that it answers', () => {
  const schedule = rounds(0, ['b']);
  schedule.noteFailure('b', 0);
  schedule.links.to('b').noteSync(10_000, undefined);
  assert.equal(
    [schedule.links.to('b').isUp(), schedule.links.blocked('b', 10_001)],
    [false, undefined],
  );
  schedule.noteResponse('b', 20_000);
  assert.equal(
    [schedule.links.to('b').isUp(), schedule.links.blocked('b', 20_001)],
    [true, undefined],
  );
});

test('a peer whose response was rejected stays in back-off even if it calls', () => {
  const schedule = rounds(0, ['b']);
  schedule.noteFailure('b', 0, true);
  schedule.links.to('b').noteSync(2, undefined);
  assert.not(schedule.beginRequest('b', 3));
  assert.not(schedule.links.to('b').mayBeUp());
  schedule.links.to('b').noteSync(1_000, undefined);
  assert.ok(schedule.links.to('b').mayBeUp(), 'it is time to see whether it has changed');
  assert.ok(schedule.beginRequest('b', 1_000));
  schedule.noteResponse('b', 1_001);
  schedule.noteFailure('b', 1_002);
  schedule.links.to('b').noteSync(1_003, undefined);
  assert.ok(schedule.beginRequest('b', 1_004), 'what it answered later was fine');
});

test('a burst of writes brings the next round forward once', () => {
  const schedule = rounds();
  schedule.due(0, EMPTY_VECTOR);
  schedule.schedulePush(10);
  schedule.schedulePush(15);
  assert.is(schedule.nextMonoMs, 10 + DEBOUNCE_MS);
});

test('after a write, only peers that seem to be behind are called', () => {
  const schedule = rounds();
  const vector = new Map([['a.1', 5]]);
  for (const peer of schedule.due(0, vector)) schedule.noteResponse(peer, 0);
  schedule.links.to('b').noteSync(1, vector);
  schedule.links.to('c').noteSync(1, new Map([['a.1', 4]]));
  schedule.schedulePush(10);
  assert.equal([...schedule.due(10 + DEBOUNCE_MS, vector)].sort(), ['c', 'd', 'e']);
});

/** How long each write takes to be pushed to `b`, with the given gap before the next write. */
function waitsAfter(pausesMs: readonly number[]): number[] {
  const schedule = new Rounds({ peers: ['b'], intervalMs: 3_600_000, fanOut: 0 }, 1);
  schedule.due(0, EMPTY_VECTOR);
  schedule.noteResponse('b', 0);
  let monoMs = 0;
  return pausesMs.map((pauseMs, index) => {
    const writtenMs = monoMs + pauseMs;
    const vector = new Map([['a.1', index + 1]]);
    schedule.schedulePush(writtenMs);
    monoMs = schedule.nextMonoMs;
    assert.equal(schedule.due(monoMs, vector), ['b']);
    schedule.noteResponse('b', monoMs);
    schedule.links.to('b').noteSync(monoMs, vector);
    return monoMs - writtenMs;
  });
}

test('a few consecutive writes are each pushed immediately', () => {
  assert.equal(waitsAfter([1, 1, 50, 1]), Array(4).fill(DEBOUNCE_MS));
});

test('pushes are throttled under steady load, and immediate again after a pause', () => {
  const waits = waitsAfter([...Array(20).fill(0), CALM_MS]);
  assert.is(waits.pop(), DEBOUNCE_MS);
  assert.equal(new Set(waits.slice(BURST + 2)), new Set([CALM_MS]));
});

test('under steady load a peer that keeps calling is not called, until its call is overdue', () => {
  const schedule = new Rounds({ peers: ['b', 'c'], intervalMs: 3_600_000, fanOut: 0 }, 1);
  const vector = new Map([['a.1', 5]]);
  let monoMs = 0;
  let calledMs = 0;
  const next = (): string => {
    monoMs = schedule.nextMonoMs;
    const due = schedule.due(monoMs, vector).toSorted();
    for (const peer of due) schedule.noteResponse(peer, monoMs);
    return due.join();
  };
  next();
  const rounds = Array.from({ length: 20 }, () => {
    calledMs = monoMs;
    schedule.links.to('b').noteCall(monoMs);
    schedule.schedulePush(monoMs);
    return next();
  });
  assert.equal(new Set(rounds.slice(0, BURST)), new Set(['b,c']));
  assert.equal(new Set(rounds.slice(BURST + 1)), new Set(['c']));
  assert.equal([next(), monoMs], ['b', calledMs + AWAITED_MS]);
  assert.ok(schedule.nextMonoMs > 1_000_000, 'then nothing is due before the next round');
});

test('a push that is pending when a round starts is not lost', () => {
  const schedule = rounds(0, ['b']);
  const vector = new Map([['a.1', 5]]);
  assert.equal(schedule.due(0, EMPTY_VECTOR), ['b']);
  const roundMonoMs = schedule.nextMonoMs;
  schedule.schedulePush(roundMonoMs - DEBOUNCE_MS);
  assert.equal(schedule.due(roundMonoMs, vector), [], 'an ask is under way');
  schedule.noteResponse('b', roundMonoMs + 1);
  assert.is(schedule.nextMonoMs, roundMonoMs + 1 + DEBOUNCE_MS);
});

test('a write during a sync request is pushed once the response arrives', () => {
  const schedule = rounds(0, ['b']);
  const vector = new Map([['a.1', 5]]);
  assert.equal(schedule.due(0, vector), ['b']);
  schedule.schedulePush(10);
  assert.equal(schedule.due(10 + DEBOUNCE_MS, vector), []);
  schedule.noteResponse('b', 300);
  assert.is(schedule.nextMonoMs, 300 + DEBOUNCE_MS);
  assert.equal(schedule.due(300 + DEBOUNCE_MS, vector), ['b']);
});

test('traffic from a peer whose responses are rejected does not shorten its back-off', () => {
  const schedule = rounds(0, ['b']);
  const requests: number[] = [];
  for (let monoMs = 0; monoMs < 60_000; monoMs += 50) {
    if (schedule.due(monoMs, EMPTY_VECTOR).length === 0) continue;
    requests.push(monoMs);
    schedule.links.to('b').noteMessage(monoMs);
    schedule.noteFailure('b', monoMs, true);
  }
  assert.ok(requests.length < 10, `${requests.length} asks`);
  schedule.noteResponse('b', 60_000);
  schedule.noteFailure('b', 60_000);
  assert.not(schedule.links.to('b').mayBeUp());
  schedule.links.to('b').noteMessage(60_001);
  assert.ok(schedule.links.to('b').mayBeUp(), 'one that only did not answer is there again');
});

test('a peer is live while it responds or calls, and for a few rounds afterwards', () => {
  const schedule = rounds(1, ['b', 'c']);
  assert.equal(schedule.links.live(5000), [], 'nobody was heard of');
  schedule.noteResponse('b', 5000);
  schedule.links.to('c').noteSync(6000, undefined);
  schedule.links.to('stranger').noteSync(6000, undefined);
  assert.equal(schedule.links.live(6000), ['b', 'c']);
  schedule.noteFailure('c', 6500);
  assert.equal(schedule.links.live(13_000), ['b', 'c'], 'two rounds until each has had its turn');
  assert.equal(schedule.links.live(13_001), ['c']);
  assert.equal(schedule.links.live(14_001), []);
});

test.run();
