import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { leaseOf } from '../../lease/leases.ts';
import { fromHex, toBase64Url } from '../../lib/bytes.ts';
import { DAY_MS, formatTime } from '../../lib/time.ts';
import { Client, path, serialIn } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { accepted } from '../../testing/expect.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import { JOBS_LEASE } from '../cluster/jobs-lease.ts';
import { LOG } from '../issuance-log/testing/logged.ts';
import { RETENTION_SETTING } from './app.ts';
import { retentionStatus } from './status.ts';

const retentionMs = 30 * DAY_MS;
const YEAR_MS = 365 * DAY_MS;
const SHARED = { retentionMs, fingerprints: { [RETENTION_SETTING]: '30' } };
const LONGER = { retentionMs: 10 * YEAR_MS, fingerprints: { [RETENTION_SETTING]: '3650' } };

function issued(rig = new Rig({ policy: { retentionMs, orderExpiryMs: YEAR_MS } })) {
  pass(rig, 0);
  const client = Client.registered(rig);
  return { rig, client, ...client.certificate(['a.example.com']) };
}

/** Lets time pass, and then the jobs finish. */
function pass(rig: Rig, ms: number): void {
  for (const step of [ms, 5000, 5000]) rig.advance(step);
}

function passAll(cluster: Cluster, ms: number): void {
  for (const rig of cluster.rigs.values()) rig.advance(ms);
  cluster.run(15);
}

function confirm(rig: Rig, beforeMs = rig.now.wallMs - retentionMs): number {
  const { status } = rig.administer({ kind: 'prune', beforeMs })!;
  pass(rig, 0);
  return status;
}

function serials(rig: Rig): readonly string[] {
  return rig.select({ kind: 'certificate', limit: 10 }).map(({ id }) => id);
}

function watermark(rig: Rig) {
  return rig.node.context.replica.pruning;
}

/** Nodes a and b have pruned a certificate. Node c is cut off, and still has it. */
function prunedWithoutC() {
  const cluster = new Cluster(['a', 'b', 'c'], { policy: SHARED });
  const { rig, client, url } = issued(cluster.rig('a'));
  passAll(cluster, 0);
  cluster.split(['a', 'b'], ['c']);
  passAll(cluster, YEAR_MS);
  assert.is(confirm(rig, rig.now.wallMs - 2 * retentionMs), 200);
  passAll(cluster, 0);
  assert.equal([serials(rig), serials(cluster.rig('c'))], [[], [serialIn(url)]]);
  return { cluster, rig, client, url };
}

/** Node c has learned of a watermark that, by its slow clock, is within its retention. */
function heldBySlowClock() {
  const { cluster, rig, url } = prunedWithoutC();
  const slow = cluster.rig('c');
  slow.jumpClock(-10 * DAY_MS);
  confirm(rig, rig.now.wallMs - retentionMs - DAY_MS);
  cluster.heal();
  cluster.run(120);
  return { cluster, slow, url };
}

function assertWithdrawnOnce(cluster: Cluster, url: string): void {
  for (const rig of cluster.rigs.values()) {
    assert.equal(watermark(rig), { resets: 1, beforeMs: 0, doneMs: 0 });
    assert.ok(retentionStatus(rig.node.context).wasWithdrawn);
    assert.equal(serials(rig), [serialIn(url)]);
  }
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

test('time spent under a longer retention is not made up without a confirmation', () => {
  const { rig } = issued();
  rig.configure({ retentionMs: 10 * YEAR_MS });
  pass(rig, YEAR_MS);
  rig.configure({ retentionMs });
  pass(rig, DAY_MS);
  assert.is(serials(rig).length, 1);
  assert.is(retentionStatus(rig.node.context).waitsFor?.reason, 'confirmation');
});

test("time spent under a peer's longer retention is not made up either", () => {
  const cluster = new Cluster(['a', 'b'], { policy: SHARED });
  const { rig } = issued(cluster.rig('a'));
  passAll(cluster, 0);
  cluster.rig('b').configure(LONGER);
  for (const ms of [0, YEAR_MS]) passAll(cluster, ms);
  cluster.rig('b').configure(SHARED);
  for (const ms of [0, 200_000]) passAll(cluster, ms);
  assert.is(serials(rig).length, 1);
});

test('a node that starts alone with a retention prunes nothing in the cluster that finds it', () => {
  const cluster = new Cluster(['a', 'b']);
  const { rig } = issued(cluster.rig('a'));
  passAll(cluster, YEAR_MS);
  cluster.peers.set('c', []);
  cluster.restart('c', { policy: SHARED });
  cluster.rig('c').jumpClock(rig.now.wallMs - cluster.rig('c').now.wallMs);
  passAll(cluster, 0);
  cluster.stop('b');
  cluster.peers.delete('c');
  const { database, metadata } = cluster.rig('c');
  cluster.restart('c', { database, metadata, policy: SHARED });
  cluster.rig('c').jumpClock(rig.now.wallMs - cluster.rig('c').now.wallMs);
  passAll(cluster, 0);
  assert.equal([serials(rig).length, serials(cluster.rig('c')).length], [1, 1]);
});

test("a new member's watermark is withdrawn if it covers what the others keep", () => {
  for (const policy of [{}, LONGER]) {
    const cluster = new Cluster(['a', 'b'], { policy });
    const { rig, url } = issued(cluster.rig('a'));
    passAll(cluster, YEAR_MS);
    const single = new Rig({ policy: SHARED });
    pass(single, rig.now.wallMs - single.now.wallMs);
    cluster.restart('c', { database: single.database, metadata: single.metadata, policy: SHARED });
    cluster.rig('c').jumpClock(rig.now.wallMs - cluster.rig('c').now.wallMs);
    cluster.run(120);
    assertWithdrawnOnce(cluster, url);
  }
});

test('a node whose retention is raised before it has deleted restores the others', () => {
  const { cluster, url } = prunedWithoutC();
  cluster.rig('c').configure(LONGER);
  cluster.heal();
  cluster.run(180);
  assertWithdrawnOnce(cluster, url);
});

test('a node with a slow clock withdraws nothing, and says why it waits', () => {
  const { cluster, slow } = heldBySlowClock();
  assert.equal(retentionStatus(slow.node.context).waitsFor, { reason: 'cutoff', nodes: [] });
  assert.is(serials(slow).length, 1);
  slow.jumpClock(10 * DAY_MS);
  cluster.run(15);
  assert.equal([serials(slow), watermark(slow).resets], [[], 0]);
});

test('a node without a retention names the nodes that it needs for a withdrawal', () => {
  const { cluster, slow, url } = heldBySlowClock();
  cluster.split(['a', 'b'], ['c']);
  slow.jumpClock(10 * DAY_MS);
  slow.submit({ kind: 'configure', policy: POLICY });
  cluster.run(120);
  assert.equal(retentionStatus(slow.node.context).waitsFor, {
    reason: 'cutoff',
    nodes: ['a', 'b'],
  });
  cluster.heal();
  cluster.run(180);
  assertWithdrawnOnce(cluster, url);
});

test('raising or removing the retention after a deletion leaves the watermark', () => {
  for (const policy of [{}, LONGER]) {
    // A restart sets the clock to its usual start, so begin a year before that.
    const rig = new Rig();
    rig.jumpClock(-YEAR_MS - DAY_MS);
    pass(rig, DAY_MS);
    rig.configure(SHARED);
    issued(rig);
    pass(rig, YEAR_MS - DAY_MS);
    assert.equal(serials(rig), []);
    const before = watermark(rig);
    rig.configure(LONGER);
    pass(rig, DAY_MS);
    const { database, metadata } = rig;
    const restarted = new Rig({ database, metadata, policy });
    pass(restarted, DAY_MS);
    assert.equal(watermark(restarted), before);
    assert.is(retentionStatus(restarted.node.context).waitsFor, null);
  }
});

test('a node logs and prunes what the busy writer of a newer log has already pruned', () => {
  const { cluster, rig, client, url } = prunedWithoutC();
  for (const each of cluster.rigs.values()) each.configure({ log: LOG });
  cluster.heal();
  for (let turn = 0; turn < 24; turn++) {
    client.certificate([`${turn}.example.com`]);
    cluster.run(3);
    for (const each of cluster.rigs.values()) each.advance(30_000);
  }
  assert.not(retentionStatus(cluster.rig('c').node.context).isPruning);
  assert.ok(rig.record('log.place', `${LOG.id}/${serialIn(url)}`));
});

test('a node recovers a lost row while a stalled log holds up pruning', () => {
  const { cluster } = prunedWithoutC();
  cluster.rig('c').configure({ log: LOG });
  cluster.heal();
  cluster.run(120);
  const { database, metadata, now } = cluster.rig('c');
  const lost = [...database.keys()].find((key) => key.startsWith('account/'))!;
  database.delete(lost);
  cluster.restart('c', { database, metadata, policy: { ...SHARED, log: LOG } });
  const rig = cluster.rig('c');
  rig.jumpClock(now.wallMs - rig.now.wallMs);
  cluster.run(15);
  assert.is(serials(rig).length, 1);
  assert.ok(rig.database.has(lost));
});

test('a STAR order renews after its first certificate was pruned', () => {
  const autoRenewal = { minLifetimeMs: DAY_MS, maxDurationMs: YEAR_MS };
  const rig = new Rig({ policy: { retentionMs, autoRenewal } });
  pass(rig, 0);
  const client = Client.registered(rig);
  const series = { 'end-date': formatTime(rig.now.wallMs + 300 * DAY_MS), lifetime: 50 * 86_400 };
  const order = accepted(client.order(['a.example.com'], { 'auto-renewal': series }), 201).body;
  client.prove(order);
  const url = path(client.finalize(order).body['star-certificate']);
  pass(rig, 81 * DAY_MS);
  assert.equal(serials(rig), []);
  assert.is(client.post(url, undefined).status, 200);
  assert.is(serials(rig).length, 1);
});

test('a clock that jumps ahead prunes nothing', () => {
  const { rig } = issued();
  rig.jumpClock(YEAR_MS);
  pass(rig, DAY_MS);
  assert.is(serials(rig).length, 1);
});

test('after a confirmed wrong clock is corrected, certificates get their whole retention', () => {
  const { rig, client } = issued();
  rig.jumpClock(YEAR_MS);
  assert.is(confirm(rig), 409);
  pass(rig, DAY_MS);
  assert.is(confirm(rig), 200);
  rig.jumpClock(-YEAR_MS);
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
  rig.submit({ kind: 'configure', policy: POLICY });
  rig.jumpClock(-retentionMs);
  pass(rig, 0);
  assert.is(watermark(rig).beforeMs, 0);
  assert.is(client.order(['b.example.com'], { replaces }).status, 201);
});

test('a node with a wrong clock leaves the jobs lease to the others', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { policy: SHARED });
  passAll(cluster, 0);
  const holder = () => leaseOf(cluster.rig('a').record('lease', JOBS_LEASE))!.node;
  const first = holder();
  cluster.rig(first).advance(DAY_MS);
  cluster.run(200);
  cluster.rig(first === 'a' ? 'b' : 'a').administer({ kind: 'take-duty' });
  cluster.run(1);
  assert.is.not(holder(), first);
});

test.run();
