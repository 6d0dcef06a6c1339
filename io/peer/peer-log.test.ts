import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { textLog } from '../testing/logs.ts';
import { allowWarnings } from '../testing/warnings.ts';
import { PeerLog } from './peer-log.ts';

allowWarnings('a flood');

function watched(): { peerLog: PeerLog; lines: string[]; clock: { ms: number } } {
  const lines: string[] = [];
  const clock = { ms: 0 };
  const log = textLog((line) => lines.push(line.trimEnd()), 'debug');
  return { peerLog: new PeerLog(log, () => clock.ms), lines, clock };
}

test('a flood on one subject logs a few lines, and the next says how many were suppressed', () => {
  const { peerLog, lines, clock } = watched();
  for (let n = 0; n < 1000; n++) peerLog.log('warn', 'gossip: a flood', 'x');
  const { length } = lines;
  assert.ok(length > 0 && length <= 10, `${length} lines`);
  clock.ms += 300_000;
  peerLog.log('warn', 'gossip: a flood', 'x');
  assert.is(lines.at(-1), `WARN gossip: a flood peer="x" suppressed=${1000 - length}`);
});

test('a peer that is refused in every gossip interval is logged every five minutes', () => {
  allowWarnings('gossip: refused');
  const { peerLog, lines, clock } = watched();
  for (; clock.ms < 86_400_000; clock.ms += 15_000) peerLog.log('warn', 'refused', 'x');
  assert.ok(lines.length > 280 && lines.length < 300, `${lines.length} lines`);
});

test('an unknown node causes a warning only if it stays unknown', () => {
  const { peerLog, clock } = watched();
  assert.is(peerLog.firstContactLevel('a'), 'info');
  clock.ms += 30_000;
  assert.equal([peerLog.firstContactLevel('a'), peerLog.firstContactLevel('b')], ['warn', 'info']);
  for (let n = 0; n < 2000; n++) peerLog.firstContactLevel(`made-up ${n}`);
  assert.is(peerLog.firstContactLevel('c'), 'warn');
});

test('one subject does not silence another', () => {
  const { peerLog, lines } = watched();
  for (let n = 0; n < 1000; n++) peerLog.log('warn', 'a flood', 'x');
  peerLog.log('warn', 'a flood', 'y');
  peerLog.log('info', 'something else', undefined, { n: 1 });
  assert.equal(lines.slice(-2), [
    'WARN gossip: a flood peer="y"',
    'INFO gossip: something else n=1',
  ]);
});

test('a stream of new subjects is rate-limited like a single one', () => {
  const { peerLog, lines } = watched();
  for (let n = 0; n < 20_000; n++) peerLog.log('warn', 'a flood', `peer ${n}`);
  assert.ok(lines.length < 1_100, `${lines.length} lines`);
});

test('old subjects do not suppress a new one', () => {
  const { peerLog, lines, clock } = watched();
  for (let n = 0; n < 2_000; n++) peerLog.log('warn', 'a flood', `peer ${n}`);
  clock.ms += 600_000;
  for (let n = 0; n < 1000; n++) peerLog.log('warn', 'a flood', 'x');
  peerLog.log('warn', 'a flood', 'y');
  assert.is(lines.at(-1), 'WARN gossip: a flood peer="y"');
});

test.run();
