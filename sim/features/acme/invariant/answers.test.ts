import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import type { WebRequest, WebResponse } from '../../../../core/lib/web.ts';
import type { Command, Effect } from '../../../../core/modules.ts';
import { EPOCH_MS } from '../../../lib/clock.ts';
import { History, record, refusal, response } from '../../../testing/history.ts';
import { type Defect, noteRequest } from '../client/exchange-metadata.ts';
import { isCertifiable } from '../model/model.ts';
import { answers } from './answers.ts';

const URL = 'https://ca.sim/acme';
const first = (value: object) => ({ at: 'x', value }) as never;
const ACCOUNT = record('account/a', { status: 'valid', key: first({ thumbprint: 't' }) });
const GONE = record(
  'account/g',
  { status: 'deactivated', key: first({ thumbprint: 'g' }) },
  'n0.1',
  2,
);
const SPEC = { account: 'a', identifiers: [], authorizations: [], expiresMs: EPOCH_MS + 1e9 };
const ORDER = record('order/o', { status: 'pending', made: first(SPEC) }, 'n0.1', 3);
const CERTIFICATE = record(
  'certificate/aa',
  {
    status: 'revoked',
    made: first({ account: 'a', identifiers: [], der: 'eyJzZXJpYWwiOiJhYSJ9' }),
  },
  'n0.1',
  4,
);
const STAR = record(
  'order/star',
  {
    status: 'valid',
    made: first({ ...SPEC, autoRenewal: { endMs: SPEC.expiresMs } }),
    certificate: first({ serial: 'bb' }),
  },
  'n0.1',
  5,
);
const NOTE = record('certificate/bb', { replaced: first({ order: 'o' }) }, 'n0.1', 6);
const DER = 'eyJzZXJpYWwiOiJhYSJ9';
const NONCE = [
  ['Replay-Nonce', 'next'],
  ['Cache-Control', 'no-store'],
] as const;

let requests = 0;

interface RequestOptions {
  readonly route: string;
  readonly id?: string;
  readonly by?: string;
  readonly key?: string;
  readonly payload?: JsonObject;
  readonly defect?: Defect;
}

/** The checker's verdict on one response from a node that holds the records above. */
function verdict(options: RequestOptions, answer: WebResponse): string | undefined {
  const history = new History(answers());
  history.commit(0, [ACCOUNT, GONE, ORDER, CERTIFICATE, STAR, NOTE]);
  history.start(0);
  const web: WebRequest = { method: 'POST', target: '/x', contentType: '', body: '' };
  const { route, id = '', by = 'a', key = 't', payload, defect } = options;
  const account = by === '' ? undefined : by;
  const rest = { isGenuine: true, nonce: 'n', thumbprint: key, payload, defect };
  noteRequest(web, { route, ids: [id], account, ...rest });
  const request = ++requests;
  const effect = { kind: 'respond', request, response: answer } as const;
  history.step(0, { kind: 'request', request, web, entropy: new Uint8Array(32) }, [effect]);
  return history.findings[0]?.explanation.at(-1);
}

const order = (status: string) => {
  const body = { status, authorizations: [], finalize: `${URL}/order/o/finalize` };
  return response('order', 200, body, NONCE);
};

test('RFC 8555 §6.5: a POST that is answered without a nonce is caught', () => {
  assert.match(verdict({ route: 'order', id: 'o' }, response('order', 200)) ?? '', /Replay-Nonce/);
});

test('RFC 8555 §7.3.6: accepting a deactivated account is caught', () => {
  const options = { route: 'order', id: 'o', by: 'g', key: 'g' };
  assert.match(verdict(options, order('ready')) ?? '', /401 unauthorized/);
  assert.is(verdict(options, refusal('order', 401, 'unauthorized')), undefined);
});

test('RFC 8555 §6.2: accepting a signature by the wrong key is caught', () => {
  const options = { route: 'order', id: 'o', key: 'other' };
  assert.match(verdict(options, order('ready')) ?? '', /400 malformed/);
});

test("showing another account's object, or denying that it exists, is caught", () => {
  const unknown = { route: 'order', id: 'other' };
  assert.match(verdict(unknown, order('ready')) ?? '', /404 malformed/);
  const known = { route: 'order', id: 'o' };
  assert.match(verdict(known, refusal('order', 404, 'malformed')) ?? '', /answers 200/);
});

test('RFC 8555 §7.6: a second revocation that succeeds is caught', () => {
  const options = { route: 'revoke-cert', payload: { certificate: DER } };
  assert.match(verdict(options, response('revoke-cert', 200, {}, NONCE)) ?? '', /alreadyRevoked/);
  assert.is(verdict(options, refusal('revoke-cert', 400, 'alreadyRevoked')), undefined);
});

test('deliberately invalid requests must be rejected as the RFC says', () => {
  const wrong = { route: 'order', id: 'o', defect: 'url' } as const;
  assert.match(verdict(wrong, order('ready')) ?? '', /403 unauthorized/);
  assert.is(verdict(wrong, refusal('order', 403, 'unauthorized')), undefined);
});

test('if a request has two errors, either may be reported, but one must be', () => {
  const wrong = { route: 'order', id: 'o', by: 'g', key: 'g', defect: 'signature' } as const;
  assert.is(verdict(wrong, refusal('order', 400, 'malformed')), undefined);
  assert.is(verdict(wrong, refusal('order', 401, 'unauthorized')), undefined);
  assert.match(verdict(wrong, order('ready')) ?? '', /400 malformed or 401 unauthorized/);
});

test('RFC 8555 §7.3.1: a key that has an account gets no second one', () => {
  const options = { route: 'new-account', by: '', payload: {} };
  const headers = [...NONCE, ['Location', `${URL}/account/a`]] as const;
  const body = { status: 'valid', contact: [] };
  assert.match(verdict(options, response('new-account', 201, body, headers)) ?? '', /answers 200/);
  assert.is(verdict(options, response('new-account', 200, body, headers)), undefined);
});

/** The checker's verdict on a response to an operator, given the node's preceding writes. */
function operatorVerdict(
  command: Command,
  answer: WebResponse,
  writes: readonly StoredRecord[] = [],
): string | undefined {
  const history = new History(answers());
  history.commit(0, [ACCOUNT, GONE, ORDER, CERTIFICATE]);
  history.start(0);
  const request = ++requests;
  const persist = { kind: 'persist', records: writes, forget: [], metadata: new Map() } as const;
  const effects: Effect[] = [
    ...(writes.length > 0 ? [persist] : []),
    { kind: 'respond', request, response: answer },
  ];
  history.step(0, { kind: 'command', request, command }, effects);
  return history.findings[0]?.explanation.at(-1);
}

const responseWith = (status: string, changed: boolean, more: JsonObject = {}) => {
  return response('admin', 200, { status, changed, ...more });
};
const DENIED = { code: 'not_found', error: 'no', fix: 'do something else' };
const UNAVAILABLE = { ...DENIED, code: 'unavailable' };

test('rejecting an operator command is caught if the record exists or no fix is given', () => {
  const known = { kind: 'deactivate', account: 'a' } as const;
  assert.match(
    operatorVerdict(known, response('admin', 404, DENIED)) ?? '',
    /a record that exists/,
  );
  const unknown = { kind: 'deactivate', account: 'nobody' } as const;
  assert.is(operatorVerdict(unknown, response('admin', 404, DENIED)), undefined);
  assert.match(operatorVerdict(unknown, response('admin', 404, { error: 'no' })) ?? '', /no fix/);
  assert.is(operatorVerdict(known, response('admin', 503, UNAVAILABLE)), undefined);
  assert.match(operatorVerdict(unknown, response('admin', 404, UNAVAILABLE)) ?? '', /unavailable/);
});

test('confirming a change to an operator without making it is caught', () => {
  const known = { kind: 'deactivate', account: 'a' } as const;
  assert.match(
    operatorVerdict(known, responseWith('deactivated', true)) ?? '',
    /200, but its status is valid/,
  );
  const after = record('account/a', { ...ACCOUNT.fields, status: 'deactivated' }, 'n0.1', 5);
  assert.is(operatorVerdict(known, responseWith('deactivated', true), [after]), undefined);
  assert.match(
    operatorVerdict(known, responseWith('deactivated', false), [after]) ?? '',
    /changed is fal/,
  );
  const gone = { kind: 'deactivate', account: 'g' } as const;
  assert.match(operatorVerdict(gone, responseWith('deactivated', true)) ?? '', /changed is true/);
  assert.is(operatorVerdict(gone, responseWith('deactivated', false)), undefined);
});

test('giving an operator a reason other than the stored one is caught', () => {
  const revocation = first({ atMs: 1, reason: 1 });
  const fields = { ...CERTIFICATE.fields, revocation };
  const after = record('certificate/bb', fields, 'n0.1', 5);
  const before = record('certificate/bb', { ...fields, status: 'valid' }, 'n0.1', 4);
  const command = { kind: 'revoke', serial: 'bb', reason: 4 } as const;
  const verdictOn = (answer: WebResponse, first: StoredRecord) => {
    const history = new History(answers());
    history.commit(0, [first]);
    history.start(0);
    const respond = { kind: 'respond', request: 1, response: answer } as const;
    const persist = { kind: 'persist', records: [after], forget: [], metadata: new Map() } as const;
    const effects: Effect[] = first === after ? [respond] : [persist, respond];
    history.step(0, { kind: 'command', request: 1, command }, effects);
    return history.findings[0]?.explanation.at(-1);
  };
  assert.match(
    verdictOn(responseWith('revoked', false, { reason: 4 }), after) ?? '',
    /4 instead of 1/,
  );
  assert.is(verdictOn(responseWith('revoked', false, { reason: 1 }), after), undefined);
  assert.match(
    verdictOn(responseWith('revoked', true, { reason: 1 }), before) ?? '',
    /was not asked for/,
  );
});

test('a certificate is missing while only its order or a note about it has arrived', () => {
  const missing = refusal('cert', 404, 'malformed');
  assert.is(verdict({ route: 'star-certificate', id: 'star' }, missing), undefined);
  assert.is(verdict({ route: 'cert', id: 'bb' }, missing), undefined);
});

test("a CSR with the account's own key is wrong, even if the row that leads to it was lost", () => {
  const model = { accountsOf: () => [], get: (kind: string) => kind === 'account' && ACCOUNT };
  const accepts = (thumbprint: string) => {
    const key = { thumbprint, spkiHash: '', keyType: 'ec:P-256' };
    return isCertifiable({ names: [], key }, ORDER, model as never);
  };
  assert.equal([accepts('t'), accepts('other')], [false, true]);
});

test.run();
