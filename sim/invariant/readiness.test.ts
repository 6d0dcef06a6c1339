import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History } from '../testing/history.ts';
import { readiness } from './readiness.ts';

const CAUGHT = ['a node is unready only for a reason'];

/** New node 0 has this metadata, and stays unready although node 1 has nothing more to send. */
function waitsWith(metadata: { readonly [name: string]: string }): readonly string[] {
  const history = new History(readiness(), 3);
  history.joining.add(0);
  history.metadata(0, { 'replica/seen/n1.2': '5', ...metadata });
  history.start(0);
  const page = { isEstablished: true, complete: {} };
  for (let minute = 0; minute < 10; minute++)
    history.step(0, { kind: 'sync-response', from: 'n1', page }, [], minute * 60_000);
  return history.invariants;
}

test('a new node that has all the data and stays unready is caught', () => {
  assert.equal(waitsWith({}), CAUGHT);
});

test("a new node may wait for a source that its peers do not know, regardless of the data's origin", () => {
  for (const origin of ['n1.1', 'n2.1'])
    assert.equal(waitsWith({ 'cursor/n2': '{}', [`replica/ahead/${origin}`]: '21' }), []);
});

test('a source that its peers know is no reason to wait', () => {
  assert.equal(waitsWith({ 'cursor/n1': '{}', 'replica/ahead/n2.1': '21' }), CAUGHT);
});

test('a few writes beyond the vector are no reason to wait', () => {
  assert.equal(waitsWith({ 'cursor/n2': '{}', 'replica/ahead/n1.2': '25' }), CAUGHT);
});

test.run();
