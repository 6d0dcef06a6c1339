import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History, record, stamp, status } from '../testing/history.ts';
import { convergence } from './convergence.ts';

const RECORD = status('certificate/a', 'valid');

test('nodes whose vectors differ have not settled', () => {
  const history = new History(convergence());
  history.commit(0, [RECORD]);
  assert.match(history.unsettled() ?? '', /n0.1 1 and 0/);
});

test('different contents with equal vectors are caught', () => {
  const history = new History(convergence());
  history.commit(0, [RECORD]);
  history.commit(1, [], { 'replica/seen/n0.1': '1' });
  assert.is(history.unsettled(), undefined);
  assert.is(history.end()[0]?.invariant, 'all nodes converge on the same records');
});

test('equal nodes have settled', () => {
  const history = new History(convergence());
  history.commit(0, [RECORD]);
  history.commit(1, [RECORD], { 'replica/seen/n0.1': '1' });
  assert.is(history.unsettled(), undefined);
  assert.equal(history.end(), []);
});

test('two timestamps for one deletion are caught, unless a message was forged', () => {
  const findings = [false, true].map((isForged) => {
    const history = new History(convergence());
    if (isForged) history.forge(1, 0);
    for (const node of [0, 1]) {
      const deleted = { at: stamp(node), value: true };
      const metadata = node === 0 ? {} : { 'replica/seen/n0.1': '1' };
      history.commit(node, [record('operator/a', { deleted })], metadata);
    }
    assert.is(history.unsettled(), undefined);
    return history.end().length;
  });
  assert.equal(findings, [1, 0]);
});

test.run();
