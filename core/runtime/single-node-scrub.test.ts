import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { replicaFrom } from '../crdt/metadata.ts';
import { keyText } from '../crdt/record.ts';
import { LOST_ROWS } from '../crdt/scrub.ts';
import { LIMITS } from '../lib/limits.ts';
import { DAY_MS } from '../lib/time.ts';
import { SCHEMA } from '../modules.ts';
import { Client } from '../testing/client.ts';
import { descriptorOf } from '../testing/cluster.ts';
import { Rig, type RigOptions } from '../testing/rig.ts';

const REPORT = keyText(LOST_ROWS);
const WITHOUT_PEERS: RigOptions = {
  gossip: {
    self: descriptorOf('node-a'),
    peers: [],
    intervalMs: LIMITS.jobPauseMs,
    fanOut: 0,
    page: { records: 50, bytes: 100_000 },
    digestKey: [1, 2, 3, 4],
  },
};

function withCertificate(): Rig {
  const rig = new Rig();
  Client.registered(rig).certificate(['one.example.com']);
  return rig;
}

function keysOf({ database }: Rig, kind: string): readonly string[] {
  return [...database.keys()].filter((key) => key.startsWith(`${kind}/`));
}

function finishScrub(rig: Rig): Rig {
  assert.ok(rig.node.context.replica.scrub);
  for (let batch = 0; batch < 10; batch++) rig.advance(LIMITS.jobPauseMs);
  assert.is(rig.node.context.replica.scrub, null);
  return rig;
}

function restart({ database, metadata, now }: Rig, options: RigOptions = {}): Rig {
  return finishScrub(new Rig({ database, metadata, wallMs: now.wallMs, ...options }));
}

for (const kind of ['account', 'certificate', 'order']) {
  test(`a lost ${kind} is reported after the next start, and only once`, () => {
    const first = withCertificate();
    assert.ok(first.database.delete(keysOf(first, kind)[0]!));
    const second = restart(first);
    assert.ok(second.database.delete(REPORT));
    assert.not(restart(second).database.has(REPORT));
  });
}

test('a cluster node without peers reports a lost row too', () => {
  const rig = withCertificate();
  rig.database.delete(keysOf(rig, 'certificate')[0]!);
  assert.ok(restart(rig, WITHOUT_PEERS).database.has(REPORT));
});

test('an operator that is lost while the node runs is reported after a sweep', () => {
  const rig = withCertificate();
  const operator = { operator: 'id', name: 'admin', credential: 'x'.repeat(43) };
  rig.administer({ kind: 'create-operator', role: 'administrator', ...operator });
  assert.ok(rig.database.delete('operator/id'));
  rig.sweepAfter(0);
  assert.ok(finishScrub(rig).database.has(REPORT));
});

test('switching gossip on and off is no loss', () => {
  let rig = withCertificate();
  for (const options of [WITHOUT_PEERS, {}, WITHOUT_PEERS, {}]) {
    rig = restart(rig, options);
    Client.registered(rig);
  }
  assert.not(rig.database.has(REPORT));
});

test('a sweep is no loss, even if the clock then goes back', () => {
  const rig = withCertificate();
  const { wallMs } = rig.now;
  rig.sweepAfter(40 * DAY_MS);
  assert.equal(keysOf(rig, 'order'), []);
  assert.not(restart(rig, { wallMs }).database.has(REPORT));
});

test('an expired row that an earlier release has swept is no loss', () => {
  const rig = withCertificate();
  rig.database.delete(keysOf(rig, 'order')[0]!);
  assert.not(restart(rig, { wallMs: rig.now.wallMs + 2 * DAY_MS }).database.has(REPORT));
});

test('a database without a digest gets one, which then shows a loss', () => {
  const first = withCertificate();
  first.metadata.set('replica/uncounted', '1');
  first.database.delete(keysOf(first, 'order')[0]!);
  const second = restart(first);
  assert.not(second.database.has(REPORT));
  second.database.delete(keysOf(second, 'account')[0]!);
  assert.ok(restart(second).database.has(REPORT));
});

test('no checkpoint relies on an origin that has written in single-node mode', () => {
  const acceptsCheckpoints = ({ metadata }: Rig) => 'loaded' in replicaFrom(SCHEMA, metadata, '')!;
  const member = restart(withCertificate(), WITHOUT_PEERS);
  assert.ok(acceptsCheckpoints(member));
  const single = restart(member);
  Client.registered(single);
  assert.not(acceptsCheckpoints(single));
});

test.run();
