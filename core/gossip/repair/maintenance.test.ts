import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { encodeDelta } from '../../crdt/delta.ts';
import { digestFrom } from '../../crdt/digest.ts';
import { first, last } from '../../crdt/lattice.ts';
import { replicaFrom } from '../../crdt/metadata.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import type { ReplicaState } from '../../crdt/replica.ts';
import { prepareSketch } from '../../crdt/scrub.ts';
import type { JsonObject } from '../../lib/json.ts';
import { LIMITS } from '../../lib/limits.ts';
import { DAY_MS } from '../../lib/time.ts';
import { SCHEMA } from '../../modules.ts';
import { Client } from '../../testing/client.ts';
import { Cluster, descriptorOf, urlOf } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import type { GossipOptions } from '../gossip.ts';

const HOUR_MS = 3_600_000;
const PAGE = { records: 50, bytes: 100_000 };

function replicaOf(rig: Rig): ReplicaState {
  const replica = replicaFrom(SCHEMA, rig.metadata, 'any');
  assert.ok(replica !== undefined && 'origin' in replica);
  return replica;
}

/** Leaves the metadata as a single node of an earlier release does. */
function dropDigest({ metadata }: Rig): void {
  for (const name of metadata.keys()) if (name.startsWith('replica/digest/')) metadata.delete(name);
  metadata.set('replica/uncounted', '1');
}

function marksOf(rig: Rig): readonly string[] {
  return rig.effects.flatMap((effect) => (effect.kind === 'mark' ? [effect.name] : []));
}

function gossipOf(node: string, peers: readonly string[]): GossipOptions {
  return {
    self: descriptorOf(node),
    peers: peers.map(urlOf),
    intervalMs: 1000,
    fanOut: 0,
    page: PAGE,
    digestKey: [1, 2, 3, 4],
  };
}

test('a node without a digest counts its records when it joins a cluster', () => {
  const alone = new Rig({ node: 'a' });
  const client = Client.registered(alone);
  for (let i = 0; i < 4; i++) client.certificate([`n${i}.example.com`]);
  dropDigest(alone);
  const cluster = new Cluster(['a', 'b']);
  cluster.restart('a', { database: alone.database, metadata: alone.metadata });
  cluster.run(6);
  const [a, b] = ['a', 'b'].map((name) => cluster.rig(name)) as [Rig, Rig];
  assert.ok(marksOf(a).includes('a scrub finished'));
  assert.is(b.database.size, a.database.size);
  assert.is(digestFrom(replicaOf(a).digest, 0), digestFrom(replicaOf(b).digest, 0));
  assert.is.not(digestFrom(replicaOf(a).digest, 0), '0'.repeat(32));
  const errors = [a, b].flatMap(({ logs }) => logs.filter(({ level }) => level === 'error'));
  assert.equal(errors, []);
});

test('an interrupted scrub restarts, and counts concurrent writes once', () => {
  const alone = new Rig({ node: 'a' });
  const client = Client.registered(alone);
  for (let i = 0; i < 12; i++) {
    client.order(Array.from({ length: 60 }, (_, k) => `n${i}-${k}.example.com`));
  }
  assert.ok(alone.database.size > LIMITS.selectionPage, 'more than a page');
  dropDigest(alone);
  const { database, metadata } = alone;
  const first = new Rig({
    node: 'a',
    database,
    metadata,
    gossip: gossipOf('a', []),
    holds: hold(2),
  });
  first.advance(1000);
  assert.ok(first.held > 0 && !replicaOf(first).hasDigest, 'half of it is counted');
  const second = new Rig({
    node: 'a',
    database,
    metadata: first.metadata,
    gossip: gossipOf('a', []),
  });
  client.rig = second;
  client.order(['meanwhile.example.com']);
  second.advance(1000);
  client.order(['later.example.com']);
  assert.ok(replicaOf(second).hasDigest);
  const anew = new Rig({
    node: 'a',
    database,
    metadata: uncounted(second),
    gossip: gossipOf('a', []),
  });
  anew.advance(1000);
  assert.is(digestFrom(replicaOf(anew).digest, 0), digestFrom(replicaOf(second).digest, 0));
});

/** Holds back range loads from the nth onwards. */
function hold(n: number): NonNullable<Rig['holds']> {
  let count = 0;
  return ({ ranges }) => ranges.length > 0 && ++count >= n;
}

function uncounted(rig: Rig): ReadonlyMap<string, string> {
  return new Map(rig.metadata).set('replica/uncounted', '1');
}

const KEY = last(undefined, '000000000001-0000-gone', { jwk: {}, thumbprint: 't', spkiHash: 's' });

/** A node sends an account in a delta that is not its last, and vanishes. */
function leaveBehind(a: Rig, spec: JsonObject): StoredRecord {
  const request = a.effects.findLast((effect) => effect.kind === 'send-sync');
  assert.ok(request?.kind === 'send-sync');
  const account: StoredRecord = {
    kind: 'account',
    id: 'left-behind',
    fields: { made: first('000000000001-0000-gone', spec), status: 'valid', key: KEY },
    dot: { origin: 'gone.1', seq: 7 },
  };
  const none = { since: null, known: null, gcWatermark: new Map(), complete: null, scan: null };
  const cursor = { boot: 'x', generation: 0, bulk: new Map([['gone.1', 7]]), urgent: new Map() };
  const rest = { base: new Map(), chain: '', next: cursor, clockMs: 0, isEstablished: true };
  const push = encodeDelta({ ...none, ...rest, records: [account] });
  a.submit({ kind: 'sync-request', exchange: 9999, from: 'gone', ask: request.ask, push });
  a.outbox.length = 0;
  return account;
}

test('partly replicated writes of a vanished node eventually reach all nodes', () => {
  const cluster = new Cluster(['a', 'b']);
  const a = cluster.rig('a');
  const account = leaveBehind(a, {});
  assert.ok(a.database.has('account/left-behind'));
  assert.is(replicaOf(a).ahead.get('gone.1'), 7);
  cluster.run(50);
  assert.is(replicaOf(a).ahead.get('gone.1'), 7, 'the node may only be slow');
  cluster.run(80);
  assert.is(replicaOf(a).ahead.size, 0);
  assert.ok(marksOf(a).includes('orphaned records were adopted'));
  assert.equal(cluster.rig('b').record('account', 'left-behind').fields, account.fields);
});

test('an adopted record does not count against rate limits as a new one', () => {
  const rules = {
    excluded: {},
    bindings: new Map(),
    accounts: new Map(),
    clientAccountsPerHour: 1,
  };
  const cluster = new Cluster(['a', 'b'], { policy: { rules } });
  const before = cluster.rig('a');
  leaveBehind(before, { client: '10.0.0.1', createdMs: before.now.wallMs });
  // A restart empties the counts and the cache, and the partition keeps b from filling the cache.
  cluster.split(['a'], ['b']);
  cluster.restart('a', { database: before.database, metadata: before.metadata });
  const a = cluster.rig('a');
  cluster.run(130);
  assert.ok(marksOf(a).includes('orphaned records were adopted'));
  const request = a.request.bind(a);
  a.request = (web, ...rest) => request({ ...web, client: '10.0.0.1' }, ...rest);
  assert.is(new Client(a).register().status, 201);
  assert.is(new Client(a).register().status, 429);
});

test('tombstones are purged when they are old by all clocks, but never those of nodes', () => {
  const cluster = new Cluster(['a', 'b']);
  const b = cluster.rig('b');
  const origin = replicaOf(b).origin;
  const born = `${origin}:1`;
  const deleted = first(
    `${(b.now.wallMs - 7 * DAY_MS).toString(16).padStart(12, '0')}-0000-b`,
    true,
  );
  for (const kind of ['operator', 'node']) {
    const fields = { deleted, born };
    const record: StoredRecord = { kind, id: 'gone', fields, dot: { origin, seq: 1 } };
    b.database.set(`${kind}/gone`, record);
  }
  for (let hour = 0; hour < 9; hour++) {
    for (const rig of cluster.rigs.values()) rig.advance(HOUR_MS);
    cluster.run(2);
  }
  assert.not(b.database.has('operator/gone'));
  assert.ok(b.database.has('node/gone'));
  assert.ok(marksOf(b).includes('tombstones were purged'));
  assert.ok(replicaOf(b).gcWatermark.has(origin));
});

test('catching up with a peer is logged once per peer', () => {
  const cluster = new Cluster(['a', 'b']);
  Client.registered(cluster.rig('a')).certificate(['one.example.com']);
  cluster.run(2);
  cluster.restart('b', {});
  cluster.run(6);
  const lines = cluster.rig('b').logs.filter(({ message }) => message.startsWith('first-contact'));
  const counts = { accounts: 1, orders: 1, certificates: 1, authorizations: 1, cluster_nodes: 2 };
  assert.equal(
    lines.map(({ level, target, fields }) => ({ level, target, fields })),
    [{ level: 'info', target: 'gossip', fields: { peer: 'http://a', ...counts } }],
  );
});

test('a node with an empty database refuses requests that need peer data until it reaches a peer', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.restart('b', {});
  const b = cluster.rig('b');
  assert.is(b.node.unready, 'waiting for the first sync with a peer');
  const post = { method: 'POST', contentType: 'application/jose+json', body: '{}' };
  const { response } = b.request({ ...post, target: '/acme/new-account' });
  assert.is(response?.status, 503);
  assert.match(
    response?.body as string,
    /"detail":"this node is not ready: waiting for the first sync with a peer/,
  );
  assert.ok(response?.headers.some(([name]) => name === 'Retry-After'));
  const statusOf = (target: string): number | undefined => {
    return b.request({ method: 'GET', target, contentType: '', body: '' }).response?.status;
  };
  assert.is(statusOf('/acme/directory'), 200);
  assert.is(statusOf('/ca/crl'), 503, 'a list without what was revoked elsewhere');
  cluster.run(4);
  assert.is(statusOf('/ca/crl'), 200);
  assert.is(b.node.unready, undefined);
});

test('a node that has served before serves after two intervals, whether or not its peers are up', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.stop('a');
  const { database, metadata } = cluster.rig('b');
  cluster.restart('b', { database, metadata });
  cluster.run(1);
  assert.is(cluster.rig('b').node.unready, 'waiting for a peer after restart');
  cluster.run(2);
  assert.is(cluster.rig('b').node.unready, undefined);
});

test('a restart adds no vector entry unless something has been written since', () => {
  const policy = { eabKeys: new Map([['key-1', new Uint8Array(32).fill(1)]]) };
  const cluster = new Cluster(['a', 'b', 'c'], { policy });
  Client.registered(cluster.rig('a')).certificate(['idle.example.com']);
  cluster.run(4);
  const entries = (): readonly string[] => {
    return [...cluster.rig('b').metadata.keys()].filter((name) => name.startsWith('replica/seen/'));
  };
  const before = entries();
  for (let round = 0; round < 4; round++) {
    for (const [name, { database, metadata }] of [...cluster.rigs]) {
      cluster.restart(name, { database, metadata: new Map(metadata) });
      cluster.run(2);
    }
  }
  // The first process's origin now counts as a foreign one.
  assert.ok(entries().length <= before.length + 1, `${before} and then ${entries()}`);
  assert.ok(cluster.rig('b').metadata.get('replica/origin')!.length > 0);
  Client.registered(cluster.rig('c'));
  cluster.run(2);
  assert.ok(entries().length <= before.length + 2);
});

test('a scrub that restarts during a read counts the writes since that read', () => {
  const before = new Rig({ node: 'a', gossip: gossipOf('a', []) });
  before.advance(1000);
  const { database, metadata } = before;
  const rig = new Rig({ node: 'a', database, metadata, gossip: gossipOf('a', []), holds: hold(1) });
  rig.advance(1000);
  assert.is(rig.held, 1);
  Client.registered(rig);
  const { context } = rig.node;
  Object.assign(context, { replica: prepareSketch(context.replica) });
  rig.advance(1000);
  assert.is(rig.held, 1, 'one chain of batches serves both scrubs');
  rig.releaseLoads();
  for (let second = 0; second < 4; second++) rig.advance(1000);
  assert.ok(context.replica.sketch);
  assert.not(marksOf(rig).includes('the scrub found a digest mismatch'));
});

test.run();
