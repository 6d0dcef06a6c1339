import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Effect, Input } from '../../core/modules.ts';
import { History, status } from '../testing/history.ts';
import { members } from './members.ts';

const NONE: ReadonlyMap<string, string | null> = new Map();
const REPLY: Effect = { kind: 'reply', exchange: 1, page: {} };

function request(from: string): Input {
  return { kind: 'sync-request', exchange: 1, from, ask: {}, push: null };
}

test('a call from an unknown node is caught', () => {
  const history = new History(members());
  history.step(0, request('n7'));
  assert.equal(history.invariants, ['nodes accept messages only from members']);
});

test('an answer to a removed node is caught', () => {
  const history = new History(members());
  history.commit(0, [status('node/n1', 'removed')]);
  history.step(0, request('n1'), [REPLY]);
  history.step(0, { kind: 'sync-response', from: 'n1', page: {} }, [
    {
      kind: 'persist',
      records: [status('order/o', 'valid', 'n1.1', 1)],
      forget: [],
      metadata: NONE,
    },
  ]);
  assert.is(history.invariants.length, 2);
});

test("a member gets a response, and a removed node's messages are discarded", () => {
  const history = new History(members());
  history.commit(0, [status('node/n1', 'member')]);
  history.step(0, request('n1'), [REPLY]);
  history.commit(0, [status('node/n1', 'removed', 'n0.1', 2)]);
  history.step(0, { kind: 'sync-response', from: 'n1', page: {} });
  assert.equal(history.invariants, []);
});

test('requests that have waited for a removed node resume with its last response', () => {
  const history = new History(members());
  history.commit(0, [status('node/n1', 'removed')]);
  history.step(0, { kind: 'sync-response', from: 'n1', page: {} }, [
    {
      kind: 'persist',
      records: [status('account/x', 'valid', 'n0.1', 3)],
      forget: [],
      metadata: NONE,
    },
  ]);
  assert.equal(history.invariants, []);
});

test.run();
