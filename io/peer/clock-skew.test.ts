import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMetrics } from '../metrics.ts';
import { SILENT_LOG, textLog } from '../testing/logs.ts';
import { allowWarnings } from '../testing/warnings.ts';
import { ClockSkew } from './clock-skew.ts';
import { PeerLog } from './peer-log.ts';

allowWarnings('clock skew detected');

const NOW_MS = Date.UTC(2026, 0, 1, 12, 0, 0, 400);

function observed(dates: readonly (string | undefined)[]): { secs: unknown; lines: string[] } {
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line.trimEnd()), 'debug');
  const skew = new ClockSkew(createMetrics(), new PeerLog(log), undefined, () => ({
    wallMs: NOW_MS,
    monoMs: 0,
  }));
  for (const date of dates) skew.observe('n', 'http://n:1', date);
  return { secs: skew.secs.get('n'), lines };
}

test('an invalid date is ignored', () => {
  assert.equal(observed([undefined, '', 'yesterday']), { secs: undefined, lines: [] });
});

test('a clock that agrees is not logged', () => {
  assert.equal(observed(['Thu, 01 Jan 2026 12:00:00 GMT']), { secs: 0, lines: [] });
  assert.equal(observed(['Thu, 01 Jan 2026 12:00:09 GMT']), { secs: 9, lines: [] });
});

test('a clock that is ten seconds off in either direction is logged', () => {
  const line = 'WARN gossip: clock skew detected between this node and a peer peer="http://n:1"';
  assert.equal(observed(['Thu, 01 Jan 2026 12:00:10 GMT']), {
    secs: 10,
    lines: [`${line} peer_is_ahead_secs=10 offset="10 seconds"`],
  });
  assert.equal(observed(['Thu, 01 Jan 2026 11:59:00 GMT']), {
    secs: -60,
    lines: [`${line} peer_is_ahead_secs=-60 offset="60 seconds"`],
  });
});

/** A node whose peers show these times, in minutes from noon, and whose clock `now` gives. */
function among(minutes: readonly number[], now: () => number): ClockSkew {
  const skew = new ClockSkew(createMetrics(), new PeerLog(SILENT_LOG), undefined, () => ({
    wallMs: now(),
    monoMs: 0,
  }));
  for (const [index, minute] of minutes.entries()) {
    skew.observe(`n${index}`, 'http://n:1', new Date(NOW_MS + minute * 60_000).toUTCString());
  }
  return skew;
}

test('a node whose clock disagrees with all others logs advice until it is corrected', () => {
  let nowMs = NOW_MS;
  const skew = among([0, 1], () => nowMs);
  assert.is(skew.verdict, undefined);
  nowMs = NOW_MS + 26 * 3_600_000;
  assert.match(skew.verdict!.error, /2[56] hours ahead of 2 other nodes; correct it/);
  nowMs = NOW_MS - 3_600_000;
  assert.match(skew.verdict!.error, /60 minutes behind 2 other nodes/);
  nowMs = NOW_MS;
  assert.is(skew.verdict, undefined);
});

test('no clock is blamed if the peers disagree with each other or there is only one', () => {
  for (const others of [[], [600], [600, 0], [600, 300], [600, -600]]) {
    assert.is(among(others, () => NOW_MS).verdict, undefined, others.join());
  }
});

test('a rebuilt node and its old identity share one vote', () => {
  const clockErrorWith = (url: string): string | undefined => {
    const skew = among([], () => NOW_MS);
    skew.keep([
      { node: 'former', url: 'http://n:1' },
      { node: 'new', url },
    ]);
    for (const node of ['former', 'new']) skew.requested(node, NOW_MS + 3_600_000, false, true);
    return skew.verdict?.error;
  };
  assert.match(clockErrorWith('http://other:1')!, "this node's clock is wrong");
  assert.is(clockErrorWith('http://n:1'), undefined);
});

test.run();
