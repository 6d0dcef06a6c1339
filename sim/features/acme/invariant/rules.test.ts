import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { WebRequest } from '../../../../core/lib/web.ts';
import { EPOCH_MS } from '../../../lib/clock.ts';
import { History, record, refusal } from '../../../testing/history.ts';
import { noteRequest } from '../client/exchange-metadata.ts';
import { POLICY } from '../policy.ts';
import { withClosedNames, withoutLimits, withRules } from '../rules.ts';
import { rules } from './rules.ts';

const LIMIT = 8;
const HOUR_MS = 3_600_000;
const BOUND = { at: 'x', value: { kid: 'kid-shared', isShared: true } } as never;

/** A node with rules, where an account may have eight orders in an hour. */
function ruled(policy = withRules(POLICY)): History {
  const history = new History(rules());
  history.commit(0, [record('account/a', { status: 'valid', eab: BOUND })]);
  history.step(0, { kind: 'configure', policy });
  return history;
}

function order(seq: number, name = `${seq}.example`): ReturnType<typeof record> {
  const identifiers = [{ type: 'dns', value: name }];
  const value = { account: 'a', identifiers, authorizations: [], createdMs: EPOCH_MS };
  return record(
    `order/${seq}`,
    { status: 'pending', made: { at: 'x', value } as never },
    'n0.1',
    seq,
  );
}

test('an order for a denied name is caught, even if its account is unknown', () => {
  const history = ruled();
  history.writes(0, [order(1)], 1);
  assert.equal(history.invariants, []);
  history.writes(0, [order(2, 'a.shared-0.example')], 2);
  assert.is(history.invariants.length, 1);
});

test('signing for a name that was denied after the order was placed is caught', () => {
  const history = ruled();
  history.writes(0, [order(1, 'shared-1.example')], 1);
  const identifiers = [{ type: 'dns', value: 'shared-1.example' }] as const;
  const request = { ca: 'default', order: '1', identifiers, csr: '', notBeforeMs: 0 };
  const sign = () => history.step(0, { kind: 'tick' }, [{ kind: 'issue', request, caa: [] }]);
  sign();
  assert.equal(history.invariants, []);
  history.step(0, { kind: 'configure', policy: withClosedNames(withRules(POLICY), 2) });
  sign();
  assert.match(history.findings[0]!.explanation.at(-1)!, /signs for shared-1.example/);
});

test('one order too many within an hour is caught, but one after the hour is allowed', () => {
  const history = ruled();
  for (let seq = 1; seq <= LIMIT; seq++) history.writes(0, [order(seq)], seq);
  // An update is not counted again.
  history.writes(0, [order(1)], LIMIT + 1);
  history.writes(0, [order(LIMIT + 1)], HOUR_MS + LIMIT + 2);
  assert.equal(history.invariants, []);
  for (let seq = 1; seq <= LIMIT; seq++) history.writes(0, [order(20 + seq)], HOUR_MS + 20 + seq);
  assert.match(
    history.findings[0]!.explanation.at(-1)!,
    /account a has reached its hourly limit of 8/,
  );
});

test('a record that is written again after it was lost is not judged again', () => {
  const history = ruled();
  history.commit(1, [order(2, 'a.shared-0.example')]);
  history.writes(0, [order(2, 'a.shared-0.example')], 2);
  assert.equal(history.invariants, []);
});

test('rate-limiting a client that is under its limit is caught', () => {
  const history = ruled();
  const web: WebRequest = { method: 'POST', target: '/x', contentType: '', body: '' };
  const metadata = { isGenuine: true, nonce: 'n', thumbprint: 't', payload: {}, defect: undefined };
  noteRequest(web, { route: 'new-order', ids: [], account: 'a', ...metadata });
  const send = (request: number): void => {
    const response = refusal('new-order', 429, 'rateLimited');
    const answer = { kind: 'respond', request, response } as const;
    history.step(0, { kind: 'request', request, web, entropy: new Uint8Array(32) }, [answer]);
  };
  for (let seq = 1; seq <= LIMIT; seq++) history.writes(0, [order(seq)], 0.5);
  send(1);
  assert.equal(history.invariants, []);
  history.step(0, { kind: 'configure', policy: withoutLimits(withRules(POLICY)) });
  send(2);
  assert.is(history.invariants.length, 1);
});

test.run();
