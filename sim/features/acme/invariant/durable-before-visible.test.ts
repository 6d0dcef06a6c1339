import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { recordToJson } from '../../../../core/crdt/delta.ts';
import type { Effect } from '../../../../core/modules.ts';
import { History, response, status } from '../../../testing/history.ts';
import { durableBeforeVisible } from './durable-before-visible.ts';

const ORDER = status('order/o', 'pending');
const BODY = { finalize: 'https://ca.sim/acme/order/o/finalize', status: 'pending' };
const PERSIST: Effect = { kind: 'persist', records: [ORDER], forget: [], metadata: new Map() };
const RESPOND: Effect = {
  kind: 'respond',
  request: 1,
  response: response('new-order', 201, BODY),
};
const reply = (records: readonly (typeof ORDER)[], seq: number): Effect => {
  const vector = seq === 0 ? [] : [['n0.1', seq]];
  const page = { records: records.map(recordToJson), complete: { vector } };
  return { kind: 'reply', exchange: 1, page };
};

test('an answer that overtakes the commit before it is caught', () => {
  const history = new History(durableBeforeVisible());
  history.step(0, { kind: 'tick' }, [PERSIST, RESPOND]);
  history.visible(0, RESPOND);
  assert.match(history.findings[0]!.explanation.at(-1) ?? '', /1 earlier commit not yet durable/);
});

test("a commit of the host's own does not count for one of the core", () => {
  const history = new History(durableBeforeVisible());
  const changes = [{ records: [], forget: [], metadata: new Map() }];
  history.see({ kind: 'durable', atUs: 0, node: 0, changes });
  history.step(0, { kind: 'tick' }, [PERSIST, RESPOND]);
  history.visible(0, RESPOND);
  assert.match(history.findings[0]!.explanation.at(-1) ?? '', /1 earlier commit not yet durable/);
});

test('a response that the core emitted before its persist is caught by its content', () => {
  const history = new History(durableBeforeVisible());
  history.step(0, { kind: 'tick' }, [RESPOND, PERSIST]);
  history.visible(0, RESPOND);
  assert.match(history.findings[0]!.explanation.at(-1) ?? '', /order o, which its disk/);
});

test('a page with a record or a vector that is not on disk is caught', () => {
  const history = new History(durableBeforeVisible());
  for (const early of [reply([ORDER], 0), reply([], 1)]) {
    history.step(0, { kind: 'tick' }, [early]);
    history.visible(0, early);
  }
  assert.is(history.findings.length, 2);
});

test('an order whose certificate is on no disk is caught, unless the certificate is in flight', () => {
  const valid = status('order/o', 'valid');
  const certificate = status('certificate/c', 'valid');
  const body = { ...BODY, status: 'valid', certificate: 'https://ca.sim/acme/cert/c' };
  const respond: Effect = { ...RESPOND, response: response('order', 200, body) };
  const history = new History(durableBeforeVisible());
  const show = (): number => {
    history.step(0, { kind: 'tick' }, [respond]);
    history.visible(0, respond);
    return history.findings.length;
  };
  history.commit(0, [valid]);
  assert.is(show(), 1);
  history.commit(1, [certificate]);
  assert.is(show(), 1);
});

test('an effect that waits for its commit passes', () => {
  const history = new History(durableBeforeVisible());
  const page = reply([ORDER], 1);
  history.step(0, { kind: 'tick' }, [PERSIST, RESPOND, page]);
  history.commit(0, [ORDER]);
  history.visible(0, RESPOND);
  history.visible(0, page);
  assert.equal(history.findings, []);
});

test.run();
