// When the log grows, is signed and changes its voters. The simulator only checks that all of this
// happens in the end. Messages take no time here, so each delay is exactly the one that a node chose.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../../lib/limits.ts';
import { Cluster, urlOf } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import type { DurableVotes } from './issuance-log.ts';
import { LOG_LIMITS } from './limits.ts';
import { checkpointKey, votesKey } from './rows.ts';
import { LOG, storeOwnCertificate } from './testing/logged.ts';
import { hasAllVotes } from './votes.ts';

const { logPauseMs, logRetryMs, logSignPauseMs } = LOG_LIMITS;
const STEP_MS = 10;
const INTERVAL_MS = 3000;
const HOUR_MS = 3_600_000;
const TTL_MS = 8000;

let serials = 0;

function storeCertificate(rig: Rig): void {
  storeOwnCertificate(rig, ++serials);
}

function votesOf(rig: Rig): DurableVotes['votes'] | undefined {
  const { kind, id } = votesKey(LOG.id);
  return (rig.database.get(`${kind}/${id}`)?.fields as DurableVotes | undefined)?.votes;
}

function sizeOf(rig: Rig): number {
  return votesOf(rig)?.place ?? 0;
}

function signedSizeOf(rig: Rig): unknown {
  const { kind, id } = checkpointKey(LOG.id);
  return rig.record(kind, id).fields['size'];
}

/** How long it takes until this holds. */
function msUntil(world: Cluster | Rig, holds: () => boolean): number {
  for (let ms = 0; ms < 20_000; ms += STEP_MS) {
    if (holds()) return ms;
    if (world instanceof Rig) world.advance(STEP_MS);
    else world.pass(STEP_MS);
  }
  return Infinity;
}

function msUntilGrowth(world: Cluster | Rig, ...rigs: readonly Rig[]): number {
  const size = Math.max(...rigs.map(sizeOf));
  return msUntil(world, () => rigs.some((rig) => sizeOf(rig) > size));
}

function msUntilVoters(cluster: Cluster, nodes: string, voters: string): number {
  return msUntil(cluster, () => {
    return [...nodes].every((node) => votesOf(cluster.rig(node))?.voters.join('') === voters);
  });
}

/** A single node that has just appended its first batch. */
function alone(intervalMs: number): Rig {
  const rig = new Rig({ node: 'a', policy: { log: { ...LOG, intervalMs } } });
  assert.ok(msUntilGrowth(rig, rig) <= STEP_MS, 'a new log must begin at once');
  return rig;
}

/** Three voters that all have the log, and whose writer is `a`. */
function formed(intervalMs: number): Cluster {
  const policy = { log: { ...LOG, intervalMs } };
  const cluster = new Cluster([...'abc'], { policy, ownershipTtlMs: TTL_MS });
  cluster.run(5);
  assert.is(msUntilVoters(cluster, 'abc', 'abc'), 0);
  return cluster;
}

test('a certificate waits for the rest of the interval, and not at all after it', () => {
  const rig = alone(INTERVAL_MS);
  rig.advance(1000);
  storeCertificate(rig);
  assert.is(msUntilGrowth(rig, rig), INTERVAL_MS - 1000);
  assert.is(signedSizeOf(rig), sizeOf(rig), 'the batch must be signed at once');
  rig.advance(INTERVAL_MS);
  storeCertificate(rig);
  assert.is(msUntilGrowth(rig, rig), STEP_MS);
});

test('a checkpoint waits for the pause after the last one, and no longer', () => {
  const rig = alone(300);
  storeCertificate(rig);
  assert.is(msUntilGrowth(rig, rig), 300);
  assert.is(
    msUntil(rig, () => signedSizeOf(rig) === sizeOf(rig)),
    logSignPauseMs - 300,
  );
});

test('a backlog of a full batch waits only for a pause', () => {
  const rig = alone(INTERVAL_MS);
  for (let i = 0; i < 2 * LOG_LIMITS.logBatchEntries; i++) storeCertificate(rig);
  const delays = [1, 2, 3].map(() => msUntilGrowth(rig, rig));
  assert.equal(delays, [INTERVAL_MS, logPauseMs, INTERVAL_MS]);
});

test("the writer appends a peer's certificate as it arrives, and replicas poll once per interval", () => {
  const cluster = formed(INTERVAL_MS);
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  storeCertificate(b);
  assert.is(msUntilGrowth(cluster, a), LIMITS.pushDelayMs + STEP_MS);
  storeCertificate(b);
  assert.ok(msUntilGrowth(cluster, b) <= INTERVAL_MS);
  assert.is(msUntilGrowth(cluster, b), INTERVAL_MS);
});

test('a replica that has missed several batches learns them without a pause', () => {
  const cluster = formed(logRetryMs);
  const [a, c] = [cluster.rig('a'), cluster.rig('c')];
  cluster.split(['a', 'b'], ['c']);
  for (const _ of [1, 2, 3]) {
    storeCertificate(a);
    msUntilGrowth(cluster, a);
  }
  cluster.heal();
  msUntilGrowth(cluster, c);
  assert.ok(msUntil(cluster, () => sizeOf(c) === sizeOf(a)) <= 2 * STEP_MS);
});

test('a proposal whose messages are lost is repeated after the retry delay', () => {
  const cluster = formed(INTERVAL_MS);
  const a = cluster.rig('a');
  let isLost = false;
  cluster.drops = (from, _, { kind }) => from === 'a' && kind === 'call' && (isLost = true);
  storeCertificate(a);
  msUntil(cluster, () => isLost);
  cluster.drops = () => false;
  assert.is(msUntilGrowth(cluster, a), logRetryMs);
});

test('the first candidate writes as soon as the lease of a dead writer has expired', () => {
  const cluster = formed(INTERVAL_MS);
  const [b, c] = [cluster.rig('b'), cluster.rig('c')];
  const lease = (): string => JSON.stringify(b.record('lease', `log/${LOG.id}`).fields);
  const before = lease();
  storeCertificate(cluster.rig('a'));
  msUntil(cluster, () => lease() !== before);
  cluster.stop('a');
  assert.is(msUntilGrowth(cluster, b, c), 1.05 * TTL_MS + STEP_MS);
});

test('a removed voter is dropped after a pause, even if it was the writer', () => {
  for (const removed of ['c', 'a']) {
    const cluster = formed(HOUR_MS);
    const others = 'abc'.replace(removed, '');
    cluster.stop(removed);
    cluster.rig(others[0]!).administer({ kind: 'remove', node: removed });
    assert.is(msUntilVoters(cluster, others[0]!, others), logPauseMs + STEP_MS);
    assert.ok(
      msUntilVoters(cluster, others, others) <= 2 * STEP_MS,
      'the other voter must be notified',
    );
  }
});

test('a new node becomes a voter within one retry', () => {
  const cluster = formed(HOUR_MS);
  cluster.add('d', urlOf('d'));
  msUntil(cluster, () => cluster.rig('d').node.ready);
  assert.ok(msUntilVoters(cluster, 'a', 'abcd') <= logRetryMs + 2 * logPauseMs + STEP_MS);
  assert.ok(
    msUntilVoters(cluster, 'bcd', 'abcd') <= 2 * STEP_MS,
    'the other voters must be notified',
  );
});

test('a voter that has lost its votes recovers them a pause after it has caught up', () => {
  const cluster = formed(HOUR_MS);
  const former = cluster.rig('c');
  const log = { ...LOG, intervalMs: HOUR_MS, voteFile: former.voteFile! };
  cluster.restart('c', { policy: { log } });
  const c = cluster.rig('c');
  msUntil(cluster, () => c.node.ready);
  assert.ok(msUntil(cluster, () => sizeOf(c) === sizeOf(former)) <= 2 * STEP_MS);
  assert.is(
    msUntil(cluster, () => hasAllVotes(votesOf(c)!)),
    logPauseMs + STEP_MS,
  );
});

test.run();
