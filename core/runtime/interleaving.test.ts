// Writes that land between the load and the commit of the runtime's jobs.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keyText } from '../crdt/record.ts';
import { LOST_ROWS } from '../crdt/scrub.ts';
import { leaseOf, OWNERSHIP_TTL_MS } from '../lease/leases.ts';
import { LIMITS } from '../lib/limits.ts';
import { DAY_MS } from '../lib/time.ts';
import { Client, path } from '../testing/client.ts';
import { Cluster } from '../testing/cluster.ts';
import { interleave, onRejoin, onRestart, onRunning } from '../testing/interleave.ts';
import { encodeCsr, Rig } from '../testing/rig.ts';

/** Neither validations nor signatures finish until the test says so. */
const STALLED = { validator: () => undefined, issuer: () => undefined };
const JANE = {
  operator: 'jane',
  name: 'jane',
  role: 'auditor',
  credential: 'x'.repeat(43),
} as const;

/** Each begins leased work on a stalled rig, and returns a function that finishes it. */
const WORK = {
  authorization: (rig: Rig) => {
    const client = Client.registered(rig);
    const [url] = client.order(['a.example.com']).body['authorizations'];
    client.begin(path(client.post(path(url), undefined).body['challenges'][0].url), {});
    const { authorization, request: attempt } = rig.probes[0]!;
    return () => rig.submit({ kind: 'validated', authorization, attempt, result: { ok: true } });
  },
  order: (rig: Rig) => {
    rig.validator = () => ({ ok: true });
    const client = Client.registered(rig);
    const order = client.order(['a.example.com']).body;
    client.prove(order);
    const csr = encodeCsr({ names: order['identifiers'], spkiHash: 'k' });
    client.begin(path(order['finalize']), { csr });
    const { id } = rig.select({ kind: 'order', limit: 1 })[0]!;
    const result = { ok: false, problem: 'caa', detail: 'refused' } as const;
    return () => rig.submit({ kind: 'issued', order: id, csr, result });
  },
};

function assertScrubFindsNoLoss(rig: Rig): void {
  for (let batch = 0; batch < 10; batch++) rig.advance(LIMITS.jobPauseMs);
  assert.is(rig.node.context.replica.scrub, null, 'the scrub must finish');
  assert.not(rig.database.has(keyText(LOST_ROWS)), 'an intact database must not be reported');
}

for (const [kind, resume, watch, expire] of [
  ['authorization', 'resume-authorization', 'watch-authorization', 'expire-authorization'],
  ['order', 'resume-order', 'watch-order', 'expire-order'],
] as const) {
  test(`a restarted node leaves an ${kind} to the peer whose takeover arrives during the load`, () => {
    const cluster = new Cluster(['a', 'b'], STALLED);
    WORK[kind](cluster.rig('a'));
    cluster.run(1);
    const holderAt = (rig: Rig) => leaseOf(rig.select({ kind, limit: 1 })[0]!)?.node;
    const rig = interleave(resume, {
      start: onRejoin(cluster, 'a'),
      write: (a) => {
        for (let round = 0; round < OWNERSHIP_TTL_MS / 500 && holderAt(a) === 'a'; round++)
          cluster.run(1);
      },
    });
    assert.is(holderAt(rig), 'b', 'the peer must keep the lease');
    const isResumed = rig.effects.some((each) => ['validate', 'issue'].includes(each.kind));
    assert.not(isResumed, 'the work must not be done twice');
  });

  test(`an ${kind} that a peer finishes during the search for leases is not watched`, () => {
    const cluster = new Cluster(['a', 'b'], STALLED);
    const b = cluster.rig('b');
    for (const rig of cluster.rigs.values()) rig.advance(LIMITS.sweepIntervalMs - 10_000);
    const { watchedLeases } = LIMITS;
    Object.assign(LIMITS, { watchedLeases: 0 });
    let finish: () => void;
    try {
      finish = WORK[kind](cluster.rig('a'));
      cluster.run(1);
    } finally {
      Object.assign(LIMITS, { watchedLeases });
    }
    interleave(watch, {
      start: onRunning(b, () => b.advance(10_000)),
      write: () => {
        finish();
        cluster.run(1);
      },
    });
    assert.is(b.node.gauges.leases, 0, 'finished work must not be watched for a takeover');
  });

  test(`an ${kind} that changes while it is being swept leaves a correct digest`, () => {
    const rig = new Rig(STALLED);
    const { wallMs } = rig.now;
    const finish = WORK[kind](rig);
    rig.advance(3 * DAY_MS);
    interleave(expire, {
      start: onRunning(rig, () => rig.advance(LIMITS.sweepCautionMs)),
      write: finish,
    });
    assert.equal(rig.select({ kind, limit: 1 }), [], 'the expired record must be removed');
    // The scrub ignores the days that have passed, so set the clock back.
    assertScrubFindsNoLoss(new Rig({ database: rig.database, metadata: rig.metadata, wallMs }));
  });
}

test('an account that is created while the Bloom filter is being filled is found later', () => {
  const before = new Rig();
  Client.registered(before);
  const client = new Client(before);
  const rig = interleave('fill-filter', {
    at: ({ selections }) => selections[0]?.kind === 'account',
    start: onRestart(before, { limits: { cacheRecords: 8 } }),
    write: (restarted) => {
      client.rig = restarted;
      client.register();
    },
  });
  // These evict the account from the cache.
  for (let count = 0; count < 8; count++) Client.registered(rig);
  assert.is(client.post(path(client.kid), undefined).status, 200, 'the account must be found');
});

test('a record that changes while the scrub reads it is not reported as a loss', () => {
  const client = Client.registered(new Rig());
  const rig = interleave('scrub', {
    start: (holds) => {
      client.rig = onRestart(client.rig)(holds);
      client.rig.advance(LIMITS.jobPauseMs);
      return client.rig;
    },
    write: () => client.post(path(client.kid), { contact: ['mailto:new@example.com'] }),
  });
  assertScrubFindsNoLoss(rig);
});

test('an operator that is created during a purge is not taken for a lost row', () => {
  const rig = new Rig();
  interleave('purge', {
    start: onRunning(rig, () => rig.sweepAfter(0)),
    write: () => rig.administer({ kind: 'create-operator', ...JANE }),
  });
  assert.ok(rig.database.has('operator/jane'), 'the operator must stay');
});

test('a lost row that a peer supplies during a purge is kept', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  a.administer({ kind: 'create-operator', ...JANE });
  // Nothing is purged until each node has reported the clock of an earlier sweep.
  for (const rig of [a, b]) rig.advance(LIMITS.sweepCautionMs);
  cluster.run(2);
  a.database.delete('operator/jane');
  interleave('purge', {
    start: onRunning(a, () => {
      for (const rig of [a, b]) rig.advance(LIMITS.sweepIntervalMs);
    }),
    write: () => {
      b.administer({ kind: 'change-operator', operator: 'jane', role: 'administrator' });
      cluster.run(2);
    },
  });
  assert.ok(a.database.has('operator/jane'), 'the operator must stay');
});

test.run();
