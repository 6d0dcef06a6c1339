import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History } from '../testing/history.ts';
import { reversePolls } from './reverse-polls.ts';

const HEADER = { exchange: 1, boot: 1, envelope: {} as never };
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

test.run();
