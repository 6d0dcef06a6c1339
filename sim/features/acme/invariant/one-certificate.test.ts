import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { IssueRequest } from '../../../../core/features/ca/issuance.ts';
import type { WebRequest } from '../../../../core/lib/web.ts';
import { History, record, response, status } from '../../../testing/history.ts';
import { oneCertificate } from './one-certificate.ts';

const URL = 'https://ca.sim/acme';
const WEB: WebRequest = { method: 'POST', target: '/acme/order/o', contentType: '', body: '' };
const REQUEST: IssueRequest = {
  ca: 'default',
  order: 'o',
  identifiers: [],
  csr: 'csr',
  notBeforeMs: 1,
};
const issue = (changed: Partial<IssueRequest> = {}) => {
  return { kind: 'issue', request: { ...REQUEST, ...changed }, caa: [] } as const;
};
const shown = (serial: string) => {
  const certificate = `${URL}/cert/${serial}`;
  return response('order', 200, { finalize: `${URL}/order/o/finalize`, certificate });
};
const certificateFrom = (notBeforeMs: number) => {
  const value = { order: 'o', spkiHash: 's', identifiers: [], notBeforeMs, notAfterMs: 9 };
  return record('certificate/c', { made: { at: 'x', value } }, 'n0.1', notBeforeMs);
};

test('issuance that depends on the node is caught', () => {
  const history = new History(oneCertificate());
  history.step(0, { kind: 'tick' }, [issue()]);
  history.step(1, { kind: 'tick' }, [issue({ notBeforeMs: 2 })]);
  assert.equal(history.findings[0]?.nodes, [0, 1]);
});

test('only a STAR renewal may be issued under two CA keys', () => {
  const findingsFor = (order: string) => {
    const history = new History(oneCertificate());
    history.step(0, { kind: 'tick' }, [issue({ order })]);
    history.step(1, { kind: 'tick' }, [issue({ order, ca: 'default.k2' })]);
    return history.findings.length;
  };
  assert.equal(['o', 'o.6.0'].map(findingsFor), [1, 0]);
});

test('two serials shown for one order are caught', () => {
  const history = new History(oneCertificate());
  history.exchangeOf(0, WEB, shown('aa'));
  history.exchangeOf(1, WEB, shown('bb'));
  assert.match(history.findings[0]!.explanation.at(-1) ?? '', /n0 issued "aa", but n1 "bb"/);
});

test('one serial for two certificates is caught', () => {
  const history = new History(oneCertificate());
  history.commit(0, [certificateFrom(1)]);
  history.commit(1, [certificateFrom(2)]);
  assert.equal(history.invariants, ['one order, one certificate']);
});

test('an identical reissue is allowed', () => {
  const history = new History(oneCertificate());
  history.commit(0, [certificateFrom(1), status('order/o', 'valid', 'n0.1', 2)]);
  history.commit(1, [certificateFrom(1)]);
  history.step(0, { kind: 'tick' }, [issue()]);
  history.step(1, { kind: 'tick' }, [issue()]);
  history.exchangeOf(0, WEB, shown('aa'));
  history.exchangeOf(1, WEB, shown('aa'));
  assert.equal(history.findings, []);
});

test.run();
