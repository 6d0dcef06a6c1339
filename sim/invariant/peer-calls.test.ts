import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SECOND } from '../lib/clock.ts';
import { History } from '../testing/history.ts';
import { peerCalls } from './peer-calls.ts';

const FAILED = { kind: 'handshake-failed', url: 'http://n1', reason: 'timeout' } as const;

function calling(): History {
  const history = new History(peerCalls());
  history.visible(0, { kind: 'send-handshake', url: FAILED.url });
  return history;
}

test('a call that outlasts its timeout is reported', () => {
  const history = calling();
  history.pass(11 * SECOND);
  history.step(0, { kind: 'tick' });
  assert.match(history.findings[0]!.explanation.at(-1)!, 'has not ended its handshake');
});

test('a call that ends twice is reported', () => {
  const history = calling();
  history.step(0, FAILED);
  assert.equal(history.findings, []);
  history.step(0, FAILED);
  assert.match(history.findings[0]!.explanation.at(-1)!, 'not in flight');
});

test('the time starts over after a stall', () => {
  const history = calling();
  history.pass(60 * SECOND);
  const name = 'stalled storage recovered';
  history.see({ kind: 'mark', atUs: history.world.nowUs, node: 0, name });
  history.step(0, FAILED);
  assert.equal(history.findings, []);
});

test.run();
