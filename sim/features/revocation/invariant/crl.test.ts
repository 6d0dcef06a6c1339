import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64Url, toUtf8 } from '../../../../core/lib/bytes.ts';
import type { WebRequest } from '../../../../core/lib/web.ts';
import { History, response, stamp, status } from '../../../testing/history.ts';
import { noteRequest } from '../../acme/client/exchange-metadata.ts';
import { plainRequest } from '../../acme/client/request.ts';
import { crl } from './crl.ts';
import { crlEntries } from './crl-entries.ts';

const order = (number: number) => {
  return {
    kind: 'build-crl',
    ca: 'c',
    number,
    tag: 0,
    shownMs: 0,
    thisUpdateMs: 0,
    nextUpdateMs: 1,
  } as const;
};
const list = (...serials: string[]) =>
  toUtf8(JSON.stringify({ revoked: serials.map((serial) => ({ serial })) }));
const REVOKED = status('certificate/aa', 'revoked');

/** The node receives a client's revocation, and confirms it or passes on a peer's confirmation. */
function revoke(history: History, node: number, serial: string, from?: string): void {
  const web: WebRequest = { method: 'POST', target: '/', contentType: '', body: '' };
  const certificate = toBase64Url(toUtf8(JSON.stringify({ serial })));
  const anonymous = { account: undefined, thumbprint: 't', nonce: undefined, defect: undefined };
  noteRequest(web, {
    route: 'revoke-cert',
    ids: [],
    isGenuine: true,
    payload: { certificate },
    ...anonymous,
  });
  history.step(node, { kind: 'request', request: 1, web, entropy: new Uint8Array() });
  const confirmation = { ...response('revoke-cert', 200), ...(from && { from }) };
  history.visible(node, { kind: 'respond', request: 1, response: confirmation });
}

test('RFC 5280 §5.2.3: a CRL number that does not increase is caught', () => {
  const history = new History(crl());
  history.visible(0, order(5));
  history.start(0);
  history.visible(0, order(5));
  assert.equal(history.invariants, ['CRL numbers increase']);
});

test('RFC 5280 §5.2.3: two nodes that use the same number for different CRLs are caught', () => {
  const history = new History(crl());
  history.visible(0, order(5));
  history.visible(1, { ...order(5), tag: 1 });
  assert.equal(history.invariants, []);
  history.visible(1, { ...order(6), tag: 1 });
  history.visible(0, { ...order(6), tag: 1 });
  assert.equal(history.invariants, ['CRL numbers are unique']);
});

test('a CRL that lacks a revocation that was durable when it was requested is caught', () => {
  const history = new History(crlEntries());
  const made = { at: stamp(1), value: { ca: 'c', notAfterMs: 1 } };
  history.commit(0, [{ ...REVOKED, fields: { ...REVOKED.fields, made } }]);
  history.visible(0, order(5));
  history.step(0, { kind: 'crl-built', ca: 'c', number: 5, der: list() });
  assert.match(history.findings[0]!.explanation.at(-1) ?? '', /CRL 5 omits aa/);
});

test('a CRL that lacks a revocation already confirmed to its reader is caught', () => {
  const history = new History(crl());
  revoke(history, 0, 'aa');
  history.exchangeOf(0, plainRequest('/ca/crl'), response('crl', 200, list('bb')));
  assert.match(
    history.findings[0]!.explanation.at(-1) ?? '',
    /omits aa from the CRL that it serves/,
  );
});

test('a CRL that lacks a revocation already confirmed to an operator is caught', () => {
  const history = new History(crl());
  const command = { kind: 'revoke', serial: 'aa' } as const;
  const reply = response('admin', 200, { serial: 'aa', status: 'revoked', changed: true });
  history.step(0, { kind: 'command', request: 7, command });
  const early = history.call(0, plainRequest('/ca/crl'));
  history.visible(0, { kind: 'respond', request: 7, response: reply });
  history.reply(0, early, response('crl', 200, list()));
  assert.equal(history.findings, []);
  history.exchangeOf(0, plainRequest('/ca/crl'), response('crl', 200, list('bb')));
  assert.match(
    history.findings[0]!.explanation.at(-1) ?? '',
    /omits aa from the CRL that it serves/,
  );
});

test('a revocation is not confirmed if it was rejected or the node died first', () => {
  const history = new History(crl());
  const command = { kind: 'revoke', serial: 'aa' } as const;
  history.step(0, { kind: 'command', request: 7, command });
  history.visible(0, { kind: 'respond', request: 7, response: response('admin', 404) });
  history.step(0, { kind: 'command', request: 8, command });
  history.start(0);
  history.visible(0, { kind: 'respond', request: 8, response: response('admin', 200) });
  history.exchangeOf(0, plainRequest('/ca/crl'), response('crl', 200, list()));
  assert.equal(history.findings, []);
});

test('a forwarded revocation binds only the machine that wrote it', () => {
  const history = new History(crl());
  revoke(history, 1, 'aa');
  revoke(history, 0, 'aa', 'n0');
  history.exchangeOf(0, plainRequest('/ca/crl'), response('crl', 200, list()));
  assert.equal(history.findings, []);
  history.exchangeOf(1, plainRequest('/ca/crl'), response('crl', 200, list()));
  assert.equal(history.invariants, ['a CRL lists every revocation that its node has acknowledged']);
});

test('a revocation does not bind the next disk of its node', () => {
  const history = new History(crl());
  revoke(history, 0, 'aa');
  history.exchange(0);
  history.exchangeOf(0, plainRequest('/ca/crl'), response('crl', 200, list()));
  assert.equal(history.findings, []);
  revoke(history, 0, 'bb');
  history.exchangeOf(0, plainRequest('/ca/crl'), response('crl', 200, list()));
  assert.match(
    history.findings[0]!.explanation.at(-1) ?? '',
    /omits bb from the CRL that it serves/,
  );
});

test('increasing numbers and complete CRLs pass, and later revocations may be absent', () => {
  const history = new History(crl());
  history.visible(0, order(5));
  history.commit(0, [REVOKED]);
  history.step(0, { kind: 'crl-built', ca: 'c', number: 5, der: list() });
  history.visible(0, order(6));
  history.step(0, { kind: 'crl-built', ca: 'c', number: 6, der: list('aa') });
  const early = history.call(0, plainRequest('/ca/crl'));
  revoke(history, 0, 'aa');
  history.reply(0, early, response('crl', 200, list()));
  history.exchangeOf(0, plainRequest('/ca/crl'), response('crl', 200, list('aa')));
  assert.equal(history.findings, []);
});

test.run();
