// When clients that get no certificate become a warning, and when they do not.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Attempts, type Caller, KEEP_MS, REORDER_MS, SETUP_MS, STEP_MS } from './attempts.ts';
import { clients, fixture, SELF } from './testing/fixture.ts';

const FIVE = clients(5);
const CERTBOT = 'CertbotACMEClient/2.1.0 (certbot; Debian GNU/Linux 12)';
const THREE_TWICE = [...clients(3), ...clients(3)];

/** A node that has just issued a certificate. */
function workingNode() {
  const node = fixture();
  node.finalize(['earlier'], SELF);
  const step = async () => /stop at the (\w+) step/.exec((await node.message()) ?? '')?.[1];
  return { ...node, step };
}

test('the warning names the step of the refusals, and the next certificate ends it', async () => {
  const steps = { account: 'account', 'new-order': 'order', authz: 'challenge' };
  for (const [route, expected] of Object.entries({ ...steps, finalize: 'certificate' })) {
    const { respond, finalize, findings, step } = workingNode();
    respond(FIVE, 400, route, 'some\ncause');
    assert.is(await step(), expected);
    assert.match((await findings())[0]!.details![0]!, /^5 attempts .* 400 some\?cause$/);
    finalize(['c0'], SELF);
    assert.equal(await findings(), []);
  }
});

test('routine refusals and a node that is not ready raise nothing', async () => {
  const { state, respond, findings } = workingNode();
  respond(FIVE, 400, 'new-order', 'alreadyReplaced');
  respond(FIVE, 400, 'new-account', 'accountDoesNotExist');
  respond(FIVE, 400, 'revoke-cert');
  state.isReady = false;
  respond(FIVE, 400);
  assert.equal(await findings(), []);
});

test('bad nonces count until a request gets past its nonce', async () => {
  const { respond, step } = workingNode();
  respond(THREE_TWICE, 400, 'new-order', 'badNonce');
  assert.is(await step(), 'nonce');
  respond(['c0'], 200, 'account');
  assert.is(await step(), undefined);
});

test("one client's bad nonces raise nothing, although it keeps fetching new ones", async () => {
  const { respond, fetchNonces, step } = workingNode();
  for (let run = 0; run < 20; run++) {
    fetchNonces(1, CERTBOT);
    respond(['broken'], 400, 'new-order', 'badNonce');
  }
  assert.is(await step(), undefined);
});

test('an ordinary bad nonce does not hide the error that follows it', async () => {
  const { respond, step } = workingNode();
  for (const account of THREE_TWICE) {
    respond([account], 400, 'new-order', 'badNonce');
    respond([account], 400, 'new-order', 'rejectedIdentifier');
  }
  assert.is(await step(), 'order');
});

test('nonces that are never used count, unless a health check has fetched them', async () => {
  const { fetchNonces, order, step } = workingNode();
  fetchNonces(100, 'acme-corp-monitor/1.0');
  fetchNonces(6, CERTBOT);
  assert.is(await step(), undefined);
  fetchNonces(1, 'lego-cli/4.9.1 xenolf-acme/4.9.1');
  assert.is(await step(), 'nonce');
  order(['c0'], 'peer');
  assert.is(await step(), undefined);
});

test('signed requests count although a proxy has changed their media type', async () => {
  const { state, respond, step } = workingNode();
  state.headers = { 'content-type': 'application/json' };
  respond(FIVE, 415, 'new-order', 'malformed');
  assert.is(await step(), 'order');
});

test('a CA that has never issued counts the unknown callers that reject its root', async () => {
  const cases: [string, number, number, boolean, boolean][] = [
    // cause, addresses, duration, has issued, reported
    ['untrusted-root', 3, 0, false, true],
    ['untrusted-root', 3, SETUP_MS, true, false],
    ['untrusted-root', 1, SETUP_MS - 1, false, false],
    ['untrusted-root', 1, SETUP_MS, false, true],
    ['scheme', 30, SETUP_MS, false, false],
  ];
  for (const row of cases) {
    const [cause, addresses, lastMs, hasIssued, isReported] = row;
    const attempts = new Attempts();
    for (let at = 0; at < 90; at++) {
      const stop = { step: 'handshake', atMs: at < 45 ? 0 : lastMs, cause, text: '' } as const;
      attempts.noteRefusal({ address: `10.0.0.${at % addresses}`, kind: 'unknown' }, stop);
    }
    const history = { hasIssued: async () => hasIssued, accountsAt: async () => 0 };
    assert.is((await attempts.stall(history, lastMs)) !== undefined, isReported, String(row));
  }
});

test('one broken client raises nothing, even with a new account for each attempt', async () => {
  const { state, order, validate, findings } = workingNode();
  state.nameOf = () => 'broken.test';
  for (const account of [...clients(500), ...Array(500).fill('one')]) {
    order([account]);
    validate([account], SELF, 'connection');
  }
  assert.equal(await findings(), []);
});

test('slow clients raise nothing until they have abandoned their orders', async () => {
  const { state, order, validate, step } = workingNode();
  for (const name of ['a', 'b', 'c']) {
    state.nameOf = (account) => `${name}.${account}.test`;
    order(FIVE);
  }
  state.nowMs += STEP_MS - 1;
  assert.is(await step(), undefined);
  validate(FIVE, 'peer');
  state.nowMs += STEP_MS - 1;
  assert.is(await step(), undefined);
  state.nowMs += 1;
  assert.is(await step(), 'certificate');
  state.nowMs += KEEP_MS;
  assert.is(await step(), undefined);
});

test('clients that start over are reported sooner, unless they are being validated', async () => {
  for (const isValidating of [false, true]) {
    const { state, order, authorize, step } = workingNode();
    order(THREE_TWICE);
    state.nowMs += REORDER_MS;
    order(clients(3));
    assert.is(await step(), undefined);
    if (isValidating) authorize(FIVE, { status: 'pending', 'dns-01': 'processing' });
    state.nowMs += REORDER_MS;
    assert.is(await step(), isValidating ? undefined : 'challenge');
  }
});

test('an error stands while its clients give up, try again and pass for other names', async () => {
  const { order, validate, authorize, respond, findings } = workingNode();
  order(THREE_TWICE);
  validate(clients(3), SELF, 'dns');
  respond(clients(3), 400, 'authz', 'cannot deactivate');
  authorize(clients(3), { status: 'deactivated' });
  order(clients(3));
  validate(clients(3), SELF);
  assert.match((await findings())[0]!.details![0]!, /^9 attempts .*: c2\.test: a\?b$/);
});

test('an outage that two tallies notice is one finding', async () => {
  const { order, validate, findings } = workingNode();
  order(FIVE);
  validate(FIVE, SELF, 'dns');
  const [finding, ...others] = await findings();
  assert.equal([finding?.code, others], ['validations-failing', []]);
  assert.match(finding!.details![1]!, 'they stop at the challenge step');
});

test('hosts that fail while others succeed count again only for a new cause', async () => {
  const { respond, finalize, step } = workingNode();
  respond(FIVE, 400);
  finalize(['good'], SELF);
  respond(FIVE, 400);
  assert.is(await step(), undefined);
  respond(FIVE, 429, 'new-order', 'rateLimited');
  assert.is(await step(), 'order');
});

test('the same outage is reported again after a change, or once it has lasted', async () => {
  for (const isChanged of [true, false]) {
    const { state, outcomes, respond, finalize, step } = workingNode();
    respond(FIVE, 400);
    finalize(['good'], SELF);
    if (isChanged) outcomes.attempts.noteChange();
    else state.nowMs += KEEP_MS;
    respond(FIVE, 400);
    assert.is(await step(), 'order');
  }
});

test('abandoned orders are reported on a busy CA', async () => {
  const { state, order, step } = workingNode();
  for (const account of clients(1000)) {
    state.nowMs += STEP_MS / 900;
    order([account]);
  }
  assert.is(await step(), 'challenge');
});

test('one account counts as several clients if several hosts use it', async () => {
  for (const isFleet of [false, true]) {
    const { state, order, step } = workingNode();
    for (const host of [1, 2, 3, 4, 5]) {
      state.nameOf = () => `${host}.test`;
      if (isFleet) state.address = `10.0.0.${host}`;
      order(['shared']);
    }
    state.nowMs += STEP_MS;
    assert.is(await step(), isFleet ? 'challenge' : undefined);
  }
});

test("a peer's certificate ends a stall of orders, but not one of this node's listener", async () => {
  const { state, order, respond, finalize, step } = workingNode();
  order(FIVE, 'peer');
  state.nowMs += STEP_MS;
  assert.is(await step(), undefined);
  order(['c0']);
  assert.is(await step(), 'challenge');
  finalize(['good'], 'peer');
  assert.is(await step(), undefined);
  respond(FIVE, 400);
  finalize(['good'], 'peer');
  assert.is(await step(), 'order');
});

test('callers without an account count for the clients known at their addresses', async () => {
  const cases: [Caller['kind'], number, number, boolean, boolean][] = [
    // kind, addresses, accounts at each, after a change, reported
    ['unknown', 30, 0, true, false],
    ['unknown', 3, 1, false, true],
    ['unknown', 1, 1, true, false],
    ['unknown', 1, 10, false, false],
    ['unknown', 1, 10, true, true],
    ['acme-client', 1, 0, true, false],
    ['acme-client', 3, 0, false, true],
    ['load-balancer', 1, 0, false, true],
  ];
  for (const row of cases) {
    const [kind, addresses, accounts, followsChange, isReported] = row;
    const attempts = new Attempts();
    attempts.noteCertificate('earlier', true, 0);
    if (followsChange) attempts.noteChange();
    for (let at = 0; at < 90; at++) {
      const stop = { step: 'handshake', atMs: 0, cause: `cause ${at % 4}`, text: '' } as const;
      attempts.noteRefusal({ address: `10.0.0.${at % addresses}`, kind }, stop);
    }
    const history = { hasIssued: async () => true, accountsAt: async () => accounts };
    assert.is((await attempts.stall(history, 0)) !== undefined, isReported, String(row));
  }
});

test.run();
