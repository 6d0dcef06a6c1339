// What the findings say while a member restarts, and when it fails to.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Restarts } from '../../../io/peer/restarts.ts';
import { clusterFindings } from './checks.ts';
import { SHUTDOWN_GRACE_MS, withRestartGrace } from './restart-grace.ts';
import type { MemberStatus } from './schemas.ts';
import { NODE_A, PEER_B } from './testing/status.ts';

const SCHEDULE = { intervalSecs: 15, fanOut: 0 };
/** Twice the interval, and five seconds. */
const SETTLE_MS = 35_000;
const DOWN = { reachable: false };
const OUTGOING = { reachable: false, blocked: 'outgoing' } as const;
const INCOMING = { blocked: 'incoming' } as const;
const NO_CONTACT = { reachable: null, lastExchangeMs: null };
const REFUSED = { [PEER_B.url]: 'connection refused' };

let monoMs: number;
let respondedMonoMs: number;
let restarts: Restarts;

const starts = (boot: string) => restarts.called('B', { boot, isStopping: false });
const stops = (boot: string) => restarts.called('B', { boot, isStopping: true });

function restartThisNode(): void {
  restarts = new Restarts(() => monoMs);
}

function responds(): void {
  respondedMonoMs = ++monoMs;
}

function codes(change: Partial<MemberStatus>, reasons = {}): readonly string[] {
  const members = [{ ...PEER_B, lastExchangeMs: monoMs - respondedMonoMs, ...change }];
  const status = withRestartGrace({ ...NODE_A, members, reasons }, restarts, SCHEDULE);
  return clusterFindings(status).map(({ code }) => code);
}

test.before.each(() => {
  monoMs = 0;
  restartThisNode();
  starts('first');
  monoMs += 3_600_000;
  responds();
});

test('a crash is reported at once, until the member responds again', () => {
  assert.equal(codes(DOWN), ['node-unreachable']);
  monoMs += 10_000;
  starts('second');
  assert.equal(codes(OUTGOING), ['node-unreachable']);
  responds();
  assert.equal(codes(OUTGOING), []);
});

test('a member that has announced a shutdown is reported once it stays away', () => {
  stops('first');
  monoMs += SHUTDOWN_GRACE_MS - 1;
  assert.equal(codes({ ...DOWN, syncOverdue: true }), []);
  monoMs += 1;
  assert.equal(codes(DOWN), ['node-unreachable']);
});

test('the grace period lasts until the next process responds, so its crash is reported', () => {
  stops('first');
  responds();
  assert.equal(codes(DOWN), []);
  monoMs += 10_000;
  starts('second');
  assert.equal(codes(OUTGOING), []);
  responds();
  assert.equal(codes(DOWN), ['node-unreachable']);
});

test('a member that keeps restarting without responding is reported', () => {
  for (let run = 0; run < 10; run++) {
    monoMs += 10_000;
    stops(`run ${run}`);
  }
  assert.equal(codes(OUTGOING), ['node-unreachable']);
  assert.equal(codes(NO_CONTACT, REFUSED), ['node-unreachable']);
});

test('a node that has just started reports a member once a call has failed, or takes long', () => {
  restartThisNode();
  assert.equal(codes(NO_CONTACT), []);
  assert.equal(codes(NO_CONTACT, REFUSED), ['node-unreachable']);
  monoMs += SETTLE_MS;
  assert.equal(codes(NO_CONTACT), ['node-unreachable']);
});

test('a rebuilt node reports its former identity only if the peers do not replace it', () => {
  restartThisNode();
  const former = { ...NO_CONTACT, reachable: false, url: NODE_A.url };
  assert.equal(codes(former), []);
  monoMs += SETTLE_MS;
  assert.equal(codes(former), ['node-unreachable']);
});

test('a one-way link is reported unless either node has just started', () => {
  const both = () => [...codes(OUTGOING), ...codes(INCOMING)];
  assert.equal(both(), ['one-way-link', 'one-way-link']);
  for (const restart of [() => starts('second'), restartThisNode]) {
    restart();
    monoMs += SETTLE_MS - 2;
    responds();
    assert.equal(both(), []);
    responds();
    assert.equal(both(), ['one-way-link', 'one-way-link']);
  }
});

test('a shutdown excuses no other problem', () => {
  stops('first');
  assert.equal(codes({ ...DOWN, clockSkewSecs: 60 }), ['clock-skew']);
});

test.run();
