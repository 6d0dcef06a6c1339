// Writes that land between the load and the commit of the retention module's jobs.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../lib/time.ts';
import { Client, serialIn } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { interleave, onRejoin, onRunning } from '../../testing/interleave.ts';
import { plainIssue, Rig } from '../../testing/rig.ts';
import { RETENTION_SETTING } from './app.ts';
import { RETENTION_LIMITS } from './limits.ts';

const retentionMs = 30 * DAY_MS;
const policy = { retentionMs, fingerprints: { [RETENTION_SETTING]: '30' } };

/** Stores a certificate whose retention has ended long ago, and returns its serial number. */
function issueExpired(rig: Rig): string {
  const notBeforeMs = rig.now.wallMs - 365 * DAY_MS;
  rig.issuer = (request) => plainIssue({ ...request, notBeforeMs });
  return serialIn(Client.registered(rig).certificate(['a.example.com']).url);
}

/** Confirms a cutoff, and returns it. */
function prune(rig: Rig, daysAgo: number): number {
  const beforeMs = Math.floor(rig.now.wallMs / 1000) * 1000 - daysAgo * DAY_MS;
  assert.is(rig.administer({ kind: 'prune', beforeMs })?.status, 200, 'pruning must be allowed');
  return beforeMs;
}

function pass(rig: Rig): void {
  for (let check = 0; check < 2; check++) rig.advance(RETENTION_LIMITS.pruneCheckMs);
}

function serials(rig: Rig): readonly string[] {
  return rig.select({ kind: 'certificate', limit: 9 }).map(({ id }) => id);
}

function watermarkMs(rig: Rig): number {
  return rig.node.context.replica.pruning.beforeMs;
}

test('a watermark that arrives while the stored one is being loaded is not moved back', () => {
  const cluster = new Cluster(['a', 'b'], { policy });
  cluster.run(2);
  const b = cluster.rig('b');
  prune(b, 100);
  cluster.run(1);
  cluster.split(['a'], ['b']);
  const rig = interleave('load-watermark', {
    start: onRejoin(cluster, 'a'),
    write: () => {
      cluster.heal();
      cluster.run(2);
      prune(b, 50);
      cluster.run(2);
    },
  });
  assert.is(watermarkMs(rig), watermarkMs(b), "the node must keep its peer's later watermark");
});

test('a cutoff that is confirmed while the first watermark is being set is not overtaken', () => {
  const rig = new Rig({ policy });
  let confirmedMs = 0;
  interleave('advance-watermark', {
    start: onRunning(rig, () => rig.advance(0)),
    write: () => {
      confirmedMs = prune(rig, 100);
    },
  });
  assert.is(watermarkMs(rig), confirmedMs, 'the watermark must not jump beyond the confirmation');
});

test('a certificate that is revoked while it is being pruned is kept', () => {
  const rig = new Rig({ policy });
  const serial = issueExpired(rig);
  prune(rig, 100);
  interleave('delete-pruned', {
    start: onRunning(rig, () => rig.advance(0)),
    write: () => rig.administer({ kind: 'revoke', serial, reason: 1 }),
  });
  pass(rig);
  assert.equal(serials(rig), [serial], 'a revoked certificate must not be deleted');
});

test('an expired certificate that arrives during a deletion is pruned by the next', () => {
  const rig = new Rig({ policy });
  prune(rig, 100);
  interleave('delete-pruned', {
    start: onRunning(rig, () => rig.advance(0)),
    write: issueExpired,
  });
  pass(rig);
  assert.equal(serials(rig), [], 'no certificate must stay below the watermark');
});

test.run();
