// When failed requests, orders and validations become a finding, and when it ends.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { UNAVAILABLE_MS } from '../outcomes/requests.ts';
import { MAX_CLIENTS, RECOVERY, WINDOW_MS } from '../outcomes/tally.ts';
import { clients, fixture, SELF } from '../outcomes/testing/fixture.ts';
import { FAILURE_CHECK } from './failures.ts';

function repeated(count: number): readonly string[] {
  return Array.from({ length: count }, () => 'one');
}

test('clients can never cause an error', () => {
  assert.ok(Object.values(FAILURE_CHECK.finds).every(({ severity }) => severity === 'warning'));
});

test('one client, bad requests, rate limits and a small share raise nothing', async () => {
  const { respond, finalize, findings } = fixture();
  respond(repeated(1000), 500);
  respond(clients(20), 400);
  respond(clients(20), 429);
  finalize(['good'], SELF);
  assert.equal(await findings(), []);
  for (const client of clients(5)) {
    respond(clients(9, client), 201);
    respond([client], 500);
    finalize(['good'], SELF);
  }
  assert.equal(await findings(), []);
});

test('server errors are reported with the most common one, until requests succeed', async () => {
  const { respond, finalize, findings } = fixture();
  respond(clients(1000, 'earlier'), 201);
  respond(clients(3), 500, 'new-order', 'disk\u001b full');
  respond(repeated(1000), 500, 'new-order', 'noise');
  respond(clients(100), 200, 'new-nonce');
  finalize(['good'], SELF);
  assert.is((await findings())[0]?.code, 'requests-failing');
  assert.equal((await findings())[0]?.details, [
    'new-order requests failed for 4 of the last 4 clients, last at 2027-01-31 12:00:00 UTC. Most common error: 500 disk? full',
  ]);
  respond(repeated(RECOVERY), 201);
  assert.equal(await findings(), []);
  respond(['late'], 500);
  assert.equal(await findings(), [], 'failures that are over must not count again');
});

test('a node that fails every third client is reported between its failures too', async () => {
  const { respond, findings } = fixture();
  for (const client of clients(100)) {
    respond([client], 500);
    respond(clients(2, `${client}-`), 201);
  }
  respond(repeated(RECOVERY), 201);
  assert.match((await findings())[0]!.details![0]!, / of the last (4\d|50) clients/);
});

test('a 503 counts only on a ready node, and only if it lasts', async () => {
  const { state, respond, findings } = fixture();
  for (const isReady of [false, false, true]) {
    state.isReady = isReady;
    state.nowMs += UNAVAILABLE_MS;
    respond(clients(9), 503, 'none');
    assert.equal(await findings(), []);
  }
  state.nowMs += UNAVAILABLE_MS;
  respond(clients(2 * MAX_CLIENTS, 'later'), 503, 'none');
  assert.match((await findings())[0]!.details![0]!, /^requests failed for 50 of the last 50/);
  respond(repeated(RECOVERY), 200, 'directory');
  assert.equal(await findings(), []);
});

test('reads that succeed do not hide writes that fail outside their handler', async () => {
  const { state, respond, findings } = fixture();
  state.target = '/acme/new-order';
  respond(clients(3), 500, 'none');
  respond(clients(9), 200, 'new-nonce');
  assert.match((await findings())[0]!.details![0]!, /^new-order requests failed for 3/);
});

test('orders count only if this node failed them with an internal error', async () => {
  const { state, finalize, findings } = fixture();
  finalize(clients(5), 'peer', 'serverInternal');
  finalize(clients(5), SELF, 'badCSR');
  assert.equal(await findings(), []);
  finalize(clients(3), SELF, 'serverInternal');
  assert.match((await findings())[0]!.details![0]!, /^orders failed for 3 .*: lint failed$/);
  state.nowMs += WINDOW_MS;
  assert.equal(await findings(), []);
});

test('validations that fail here but pass on a peer are reported here', async () => {
  const { validate, findings, message } = fixture();
  validate(clients(40, 'earlier'), SELF);
  validate(clients(3), SELF, 'dns');
  validate(['odd'], SELF, 'tls');
  assert.is(await message(), undefined);
  validate(clients(3, 'p'), 'peer');
  assert.is((await findings())[0]?.code, 'validations-failing');
  assert.is(
    await message(),
    'Most http-01 validations fail on alpha, but pass on another node (DNS lookup failed)',
  );
  assert.match((await findings())[0]!.details![0]!, /4 of the last 4 .*: c2\.test: a\?b$/);
  validate(repeated(RECOVERY), SELF);
  assert.is(await message(), undefined);
});

test("one client's failures, and those of a peer, raise nothing here", async () => {
  const { validate, message } = fixture();
  validate(clients(9, 'p'), 'peer');
  validate(clients(9), 'broken', 'dns');
  assert.is(await message(), undefined);
  validate(clients(9, 'q'), 'peer');
  validate(repeated(100), SELF, 'dns');
  assert.is(await message(), undefined);
});

test('one broken challenge type is reported although the others pass', async () => {
  const { validate, message } = fixture();
  for (const client of clients(5)) {
    validate([client], SELF, 'dns', 'dns-01');
    validate(clients(9, client), SELF);
  }
  assert.is(await message(), 'Nearly all dns-01 validations fail on alpha (DNS lookup failed)');
});

test('failures add up over challenge types and nodes', async () => {
  const { validate, message } = fixture();
  validate(clients(2, 'a'), SELF, 'dns');
  validate(clients(2, 'b'), SELF, 'dns', 'dns-01');
  assert.is(await message(), undefined);
  validate(clients(1, 'p'), 'peer', 'dns');
  assert.is(await message(), 'Nearly all validations fail in the cluster (DNS lookup failed)');
});

test('hosts that keep failing are not reported again once others have passed', async () => {
  const { state, validate, message } = fixture();
  for (const _ of [1, 2]) {
    validate(clients(6), SELF, 'connection');
    assert.ok(await message());
    state.nowMs += WINDOW_MS;
    assert.is(await message(), undefined);
  }
  validate(clients(RECOVERY, 'good'), SELF);
  assert.is(await message(), undefined);
  validate(clients(6), SELF, 'connection');
  assert.is(await message(), undefined);
});

test.run();
