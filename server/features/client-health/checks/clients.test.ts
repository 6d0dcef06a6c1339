// What operators learn about clients that are turned away.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { codesOf, runChecks } from '../../../testing/checks.ts';
import {
  certificateOf,
  HOUR,
  NOW,
  onEachDatabase,
} from '../../certificates/queries/testing/databases.ts';
import { CONFIG, fixture } from '../outcomes/testing/fixture.ts';
import { MAX_KEPT } from '../refused-clients.ts';
import { CLIENT_CHECK } from './clients.ts';

function refusingNode() {
  const { state, events, outcomes, respond } = fixture();
  state.nowMs = Date.now();
  const order = (name: unknown, problem?: string, route = 'new-order'): void => {
    state.payload = { identifiers: [{ type: 'dns', value: name }] };
    respond(['https://ca.test/acme/account/abc'], problem ? 400 : 201, route, problem);
  };
  return { state, events, context: { outcomes, config: CONFIG }, order };
}

test('a denied order is audited once, and reported until it is accepted', async () => {
  const { events, context, order } = refusingNode();
  order('a.test', 'rejectedIdentifier');
  order('a.test', 'rejectedIdentifier');
  order('b.test');
  assert.equal(
    events.map(({ fields }) => [fields['account'], fields['names']]),
    [['abc', 'a.test']],
  );
  const [found] = await runChecks([CLIENT_CHECK], context);
  assert.is(found?.code, 'requests-denied');
  assert.equal(found?.details, ['a.test, from 10.0.0.1, account abc: rejectedIdentifier']);
  order('a.test');
  assert.equal(await codesOf([CLIENT_CHECK], context), []);
});

test('an unknown account is reported for a day, but a routine error is not', async () => {
  const { events, context, order } = refusingNode();
  order('a.test', 'badNonce');
  order(undefined, 'accountDoesNotExist', 'new-account');
  assert.equal(events, []);
  order({ not: 'a name' }, 'accountDoesNotExist');
  assert.equal(
    [events[0]?.fields['account'], events[0]?.fields['claimed_account']],
    [undefined, 'abc'],
  );
  assert.equal(await codesOf([CLIENT_CHECK], context), ['unknown-accounts']);
  assert.equal(await codesOf([CLIENT_CHECK], { ...context, nowMs: Date.now() + DAY_MS }), []);
});

test('a refused CSR is reported until that account finalizes an order', async () => {
  const { context, order } = refusingNode();
  order(undefined, 'badCSR', 'finalize');
  order('a.test');
  assert.equal(await codesOf([CLIENT_CHECK], context), ['requests-denied']);
  order(undefined, undefined, 'finalize');
  assert.equal(await codesOf([CLIENT_CHECK], context), []);
});

test('a refused CSR has the names of its order, and a new order for them does not end it', async () => {
  const { state, events, context, order } = refusingNode();
  context.outcomes.refused.noteOrder('o1', ['a.test']);
  state.target = '/acme/order/o1/finalize';
  order(undefined, 'badCSR', 'finalize');
  order(undefined, 'badCSR', 'finalize');
  order('a.test');
  assert.equal(await codesOf([CLIENT_CHECK], context), ['requests-denied']);
  // Anyone can name an order in a request that is not authenticated.
  order(undefined, 'unauthorized', 'finalize');
  const audited = events.map(({ fields }) => `${fields['order']} ${fields['names']}`);
  assert.equal(audited, ['o1 a.test', 'undefined undefined']);
});

test('a flood of anonymous requests is bounded, and hides no authenticated one', () => {
  const { events, context, order } = refusingNode();
  order('first.test', 'rejectedIdentifier');
  for (let at = 0; at < 1000; at++) order(`${at}\n${'x'.repeat(1000)}`, 'accountDoesNotExist');
  order('last.test', 'rejectedIdentifier');
  assert.is(context.outcomes.refused.recent(Date.now()).length, MAX_KEPT + 2);
  assert.ok(events.length < 210);
  assert.match(String(events[1]?.fields['names']), /^0\?x{297}…$/);
  assert.is(events.at(-1)?.fields['names'], 'last.test');
});

test('a long list keeps the authenticated clients, and counts the rest', async () => {
  const { context, order } = refusingNode();
  const details = async () => (await runChecks([CLIENT_CHECK], context))[0]!.details!;
  order('signed.test', 'rejectedIdentifier');
  for (let at = 0; at < 7; at++) order(`${at}.test`, 'unauthorized');
  assert.match((await details())[0]!, 'signed.test');
  assert.is((await details()).at(-1), 'and 3 more');
  for (let at = 0; at < 50; at++) order(`${at}.test`, 'unauthorized');
  assert.is((await details()).at(-1), 'and at least 16 more');
});

onEachDatabase('refused clients', {
  'a later certificate from any node ends the finding': async ({ reader, write }) => {
    const { context, order } = refusingNode();
    const hour = Math.floor((Date.now() - NOW) / HOUR);
    const found = () => codesOf([CLIENT_CHECK], { ...context, reader });
    order('a.test', 'accountDoesNotExist');
    await write(certificateOf(1, { names: ['a.test'], from: hour - 60, to: hour + 30 }));
    assert.equal(await found(), ['unknown-accounts']);
    await write(certificateOf(2, { names: ['a.test'], from: hour + 2, to: hour + 8 }));
    assert.equal(await found(), []);
  },
}).run();

test.run();
