import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SECOND } from '../lib/clock.ts';
import { History } from '../testing/history.ts';
import { reversePolls } from './reverse-polls.ts';

const HEADER = { exchange: 1, boot: 1, issuedMs: 0, sealedTo: '' };
const PAGE = { reverse: true };

function invite(history: History): void {
  const content = { kind: 'page', ...HEADER, page: PAGE } as const;
  history.see({ kind: 'delivered', atUs: 0, message: { id: 1, from: 1, to: 0, content } });
  history.step(0, { kind: 'sync-response', from: 'n1', page: PAGE });
}

function poll(history: History): void {
  const content = { kind: 'ask', ...HEADER, ask: { reverse: null }, push: null } as const;
  history.see({ kind: 'sent', atUs: 1, message: { id: 2, from: 0, to: 1, content } });
}

test('an invitation that leads to no poll is reported', () => {
  const history = new History(reversePolls());
  invite(history);
  history.step(0, { kind: 'tick' });
  assert.match(history.findings[0]!.explanation.at(-1)!, 'ignores the invitation of n1');
});

test('each invitation allows one poll', () => {
  const history = new History(reversePolls());
  invite(history);
  poll(history);
  history.step(0, { kind: 'tick' });
  assert.equal(history.findings, []);
  poll(history);
  assert.match(history.findings[0]!.explanation.at(-1)!, 'without an invitation');
});

const LONG_US = 600 * SECOND;

function pause(history: History): void {
  const decision = { kind: 'pause', atUs: 0, node: 0, forUs: LONG_US, suspend: false } as const;
  history.see({ kind: 'fault', atUs: history.world.nowUs, decision, isOver: false });
  history.paused.add(0);
  history.pass(LONG_US);
  history.see({ kind: 'fault', atUs: history.world.nowUs, decision, isOver: true });
  history.paused.delete(0);
}

function stall(history: History): void {
  const mark = { kind: 'mark', node: 0 } as const;
  history.see({ ...mark, atUs: history.world.nowUs, name: 'storage missed its deadline' });
  history.pass(LONG_US);
  history.see({ ...mark, atUs: history.world.nowUs, name: 'stalled storage recovered' });
}

for (const delay of [pause, stall]) {
  test(`a ${delay.name} prolongs a poll only by its own length`, () => {
    const history = new History(reversePolls());
    invite(history);
    poll(history);
    delay(history);
    invite(history);
    history.step(0, { kind: 'tick' });
    assert.equal(history.findings, []);
    history.pass(LONG_US);
    invite(history);
    history.step(0, { kind: 'tick' });
    assert.match(history.findings[0]!.explanation.at(-1)!, 'ignores the invitation of n1');
  });
}

test.run();
