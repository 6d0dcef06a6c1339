import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromHex, toBase64Url } from '../../lib/bytes.ts';
import { DAY_MS } from '../../lib/time.ts';
import { Client, path, serialIn } from '../../testing/client.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import { retentionStatus } from './status.ts';

const retentionMs = 30 * DAY_MS;
const YEAR_MS = 365 * DAY_MS;

function issued(rig = new Rig({ policy: { retentionMs, orderExpiryMs: YEAR_MS } })) {
  pass(rig, 0);
  const client = Client.registered(rig);
  return { rig, client, ...client.certificate(['a.example.com']) };
}

/** Lets time pass, and then the jobs finish. */
function pass(rig: Rig, ms: number): void {
  for (const step of [ms, 5000, 5000]) rig.advance(step);
}

function jump(rig: Rig, ms: number): void {
  rig.now = { ...rig.now, wallMs: rig.now.wallMs + ms };
}

function confirm(rig: Rig, beforeMs = rig.now.wallMs - retentionMs): number {
  const { status } = rig.administer({ kind: 'prune', beforeMs })!;
  pass(rig, 0);
  return status;
}

function serials(rig: Rig): readonly string[] {
  return rig.select({ kind: 'certificate', limit: 10 }).map(({ id }) => id);
}

test('a certificate is pruned when its retention ends, unless it was revoked', () => {
  const { rig, client, url, pem } = issued();
  client.certificate(['b.example.com']);
  client.revoke(pem, { reason: 1 });
  pass(rig, 119 * DAY_MS);
  assert.is(serials(rig).length, 2);
  pass(rig, 2 * DAY_MS);
  assert.equal(serials(rig), [serialIn(url)]);
  assert.is(rig.select({ kind: 'compromised-key', limit: 10 }).length, 1);
});

test('a new retention deletes nothing until an operator confirms', () => {
  const { database, metadata } = issued(new Rig()).rig;
  const rig = new Rig({ database, metadata, policy: { retentionMs } });
  pass(rig, YEAR_MS);
  assert.is(retentionStatus(rig.node.context).waitsFor?.reason, 'confirmation');
  assert.is(confirm(rig, rig.now.wallMs - retentionMs + 1), 400);
  assert.is(serials(rig).length, 1);
  assert.is(confirm(rig), 200);
  assert.equal(serials(rig), []);
});

test('a clock that jumps ahead prunes nothing', () => {
  const { rig } = issued();
  jump(rig, YEAR_MS);
  pass(rig, DAY_MS);
  assert.is(serials(rig).length, 1);
});

test('after a confirmed wrong clock is corrected, certificates get their whole retention', () => {
  const { rig, client } = issued();
  jump(rig, YEAR_MS);
  confirm(rig);
  jump(rig, -YEAR_MS);
  const { url } = client.certificate(['b.example.com']);
  pass(rig, 0);
  pass(rig, 119 * DAY_MS);
  assert.equal(serials(rig), [serialIn(url)]);
  pass(rig, 2 * DAY_MS);
  assert.equal(serials(rig), []);
});

test('an order whose certificate was pruned does not get another', () => {
  const { rig, client } = issued();
  const order = client.order(['a.example.com']).body;
  const { certificate } = client.finalize(order).body;
  pass(rig, 121 * DAY_MS);
  assert.is(client.post(path(certificate), undefined).status, 404);
  client.finalize(order);
  client.finalize(order, 'another-key');
  assert.equal(serials(rig), []);
});

test('replacing or recalling a pruned certificate leaves no record of it', () => {
  const { rig, client, url } = issued();
  const serial = serialIn(url);
  const der = fromHex(serial >= '8' ? `00${serial}` : serial)!;
  const replaces = `${POLICY.cas[0].keyId}.${toBase64Url(der)}`;
  pass(rig, 119.8 * DAY_MS);
  const order = client.order(['a.example.com'], { replaces }).body;
  assert.is(order['replaces'], replaces);
  client.prove(order);
  pass(rig, 0.4 * DAY_MS);
  const { certificate } = client.finalize(order).body;
  rig.administer({ kind: 'recall', recall: 'late', serials: [serial], reason: 4 });
  assert.equal(serials(rig), [serialIn(certificate)]);
  assert.is(client.order(['a.example.com'], { replaces }).status, 201);
});

test.run();
