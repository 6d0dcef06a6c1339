import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64 } from '../../lib/bytes.ts';
import { incomingPoll } from '../../testing/calls.ts';
import { issue } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { PRIMITIVES, Rig } from '../../testing/rig.ts';
import type { Transaction } from './app.ts';
import { composeBatch } from './compose-batch.ts';
import { IssuanceLog } from './issuance-log.ts';
import { LOG_LIMITS } from './limits.ts';
import {
  batchesFrom,
  checkpointKey,
  checkpointOf,
  entriesOfTile,
  type LoggedEntry,
  serialAt,
} from './rows.ts';
import { LOG, storeOwnCertificate } from './testing/logged.ts';
import { firstVotes } from './votes.ts';

const policy = { log: LOG };

function entriesOf(rig: Rig): readonly LoggedEntry[] {
  return entriesOfTile('log', 0, rig.select(batchesFrom('log', 0, 256)));
}

/** The certificates in the log, which has other entries, too. */
function loggedOn(rig: Rig): readonly string[] {
  const serials = entriesOf(rig).map(({ serial }) => serial);
  return serials.filter((serial) => serial !== '').sort();
}

/** What the log's key has signed on a node: the size and the hash. */
function noteOf(rig: Rig): string {
  const { kind, id } = checkpointKey('log');
  return checkpointOf(rig.record(kind, id)).note;
}

function certificatesOf(rig: Rig): readonly string[] {
  return rig.select({ kind: 'certificate', limit: 1000 }).map(({ id }) => id);
}

/** All nodes are voters of the log. */
function clusterOf(names: readonly string[]): Cluster {
  const cluster = new Cluster(names, { policy });
  cluster.run(6);
  return cluster;
}

function requireSame(rigs: readonly Rig[]): void {
  for (const rig of rigs) {
    assert.equal(loggedOn(rig), certificatesOf(rigs[0]!));
    assert.equal(entriesOf(rig), entriesOf(rigs[0]!));
    assert.is(noteOf(rig), noteOf(rigs[0]!));
  }
}

test('a standalone node appends its certificates and gets the log signed', () => {
  const rig = new Rig({ node: 'a', policy });
  issue(rig, 'one.test');
  issue(rig, 'two.test');
  rig.advance(1000);
  rig.advance(1000);
  assert.is(certificatesOf(rig).length, 2);
  requireSame([rig]);
  assert.match(noteOf(rig), /^log 3 /);
});

test('all nodes converge on the same log, whichever node issued', () => {
  const cluster = clusterOf(['a', 'b', 'c']);
  for (const name of ['a', 'b', 'c']) issue(cluster.rig(name), `${name}.test`);
  cluster.run(6);
  assert.is(certificatesOf(cluster.rig('a')).length, 3);
  requireSame([...cluster.rigs.values()]);
});

test('when the writer dies, another node takes over', () => {
  const cluster = clusterOf(['a', 'b', 'c']);
  cluster.stop('a');
  issue(cluster.rig('b'), 'b.test');
  cluster.run(170);
  assert.is(certificatesOf(cluster.rig('c')).length, 1);
  requireSame([...cluster.rigs.values()]);
});

test('without a majority the log pauses, but issuance continues', () => {
  const cluster = clusterOf(['a', 'b', 'c']);
  cluster.split(['a'], ['b'], ['c']);
  issue(cluster.rig('a'), 'a.test');
  cluster.run(10);
  assert.is(certificatesOf(cluster.rig('a')).length, 1);
  assert.equal(loggedOn(cluster.rig('a')), []);
  cluster.heal();
  cluster.run(170);
  requireSame([...cluster.rigs.values()]);
  assert.is(loggedOn(cluster.rig('a')).length, 1);
});

test('a restored node votes again once the others have sent it what it lost', () => {
  const cluster = clusterOf(['a', 'b']);
  const b = cluster.rig('b');
  const [database, metadata] = [new Map(b.database), new Map(b.metadata)];
  issue(cluster.rig('a'), 'a.test');
  cluster.run(6);
  const { voteFile } = b;
  cluster.stop('b');
  cluster.restart('b', { database, metadata, policy: { log: { ...LOG, voteFile: voteFile! } } });
  cluster.run(2);
  assert.ok(cluster.rig('b').logs.some(({ message }) => /votes may have been lost/.test(message)));
  issue(cluster.rig('a'), 'again.test');
  cluster.run(10);
  requireSame([...cluster.rigs.values()]);
  assert.is(loggedOn(cluster.rig('a')).length, 2);
});

test('a member with a different log key is reported once', () => {
  const cluster = clusterOf(['a', 'b']);
  cluster.stop('b');
  cluster.restart('b', { policy: { log: { ...LOG, id: 'other' } } });
  cluster.run(10);
  const logged = cluster
    .rig('a')
    .logs.filter(({ message }) => /has a different issuance/.test(message));
  assert.equal(
    logged.map(({ fields }) => fields),
    [{ peer: 'b' }],
  );
});

test('a single node with a new database reports that its log is stalled', () => {
  const rig = new Rig({ node: 'new', policy });
  rig.advance(1000);
  assert.is(rig.logs.filter(({ message }) => /stalled/.test(message)).length, 1);
});

test('a file that fell behind on a full disk catches up before voting continues', () => {
  const before = new Rig({ node: 'a', policy });
  before.advance(1000);
  const { database, metadata } = before;
  const votes = before.record('log.votes', 'log');
  database.set('log.votes/log', { ...votes, fields: { ...votes.fields, count: 50 } });
  const rig = new Rig({
    node: 'a',
    database,
    metadata,
    policy: { log: { ...LOG, voteFile: 'a 9' } },
  });
  rig.advance(1000);
  assert.is(rig.voteFile, 'a 50\n');
});

test("a single node's log stalls after a restore, but orders continue", () => {
  const before = new Rig({ node: 'a', policy });
  before.advance(1000);
  const [database, metadata] = [new Map(before.database), new Map(before.metadata)];
  issue(before, 'lost.test');
  before.advance(1000);
  const { voteFile } = before;
  const rig = new Rig({
    node: 'a',
    database,
    metadata,
    policy: { log: { ...LOG, voteFile: voteFile! } },
  });
  issue(rig, 'a.test');
  for (let seconds = 0; seconds < 4; seconds++) rig.advance(1000);
  assert.equal(loggedOn(rig), []);
  assert.ok(rig.logs.some(({ message }) => /older than the log/.test(message)));
});

test("a single node's log resumes once its latest database and file are restored", () => {
  const before = new Rig({ node: 'a', policy });
  issue(before, 'before.test');
  before.advance(1000);
  const [older, olderMetadata] = [new Map(before.database), new Map(before.metadata)];
  issue(before, 'last.test');
  before.advance(1000);
  const { database, metadata, voteFile } = before;
  const start = (from: Pick<Rig, 'database' | 'metadata'>, file: string | undefined): Rig => {
    const log = { ...LOG, voteFile: file ?? '' };
    const rig = new Rig({ node: 'a', ...from, policy: { log } });
    for (let seconds = 0; seconds < 4; seconds++) rig.advance(1000);
    return rig;
  };
  const isStanding = ({ logs }: Rig): boolean => {
    return logs.some(({ message }) => /stalled/.test(message));
  };
  const wrong = [
    start({ database: older, metadata: olderMetadata }, voteFile),
    start({ database, metadata }, undefined),
    start({ database, metadata }, 'another 7'),
    // A backup from before the first vote, restored on another machine.
    start({ database: new Map(), metadata: new Map() }, undefined),
  ];
  for (const rig of wrong) {
    assert.ok(isStanding(rig));
    assert.is(rig.voteFile, undefined, 'the file stays as it is');
  }
  const rig = start({ database, metadata }, voteFile);
  assert.not(isStanding(rig));
  issue(rig, 'next.test');
  for (let seconds = 0; seconds < 4; seconds++) rig.advance(1000);
  assert.is(loggedOn(rig).length, 3);
});

test('a peer whose position is not a batch boundary is reported as having a conflicting log', () => {
  const rig = new Rig({ node: 'a', policy });
  for (const name of ['a.test', 'b.test', 'c.test']) issue(rig, name);
  rig.advance(1000);
  const all = rig.select({ kind: 'log.batch', limit: 9 }).map(({ fields }) => fields['entries']);
  assert.equal(
    all.map((entries) => (entries as string[]).length),
    [4],
  );
  const question = { log: 'log', place: 2, head: toBase64(new Uint8Array(32)), kind: 'learn' };
  rig.submit(incomingPoll(1, 'b', question));
  assert.ok(rig.logs.some(({ message }) => /has conflicting/.test(message)));
});

test('in a two-node cluster, the remaining node continues after the other is removed', () => {
  const cluster = clusterOf(['a', 'b']);
  cluster.stop('b');
  issue(cluster.rig('a'), 'a.test');
  cluster.run(4);
  assert.equal(loggedOn(cluster.rig('a')), []);
  cluster.rig('a').administer({ kind: 'remove', node: 'b' });
  cluster.run(4);
  assert.is(loggedOn(cluster.rig('a')).length, 1);
});

test('nodes that join together learn the log from its last remaining founder', () => {
  const cluster = new Cluster(['a', 'b', 'c', 'd', 'e'], { policy });
  cluster.split(['a', 'b'], ['c'], ['d'], ['e']);
  issue(cluster.rig('a'), 'a.test');
  cluster.run(6);
  cluster.stop('a');
  cluster.rig('b').administer({ kind: 'remove', node: 'a' });
  cluster.run(4);
  cluster.heal();
  issue(cluster.rig('b'), 'b.test');
  cluster.run(170);
  const left = ['b', 'c', 'd', 'e'].map((name) => cluster.rig(name));
  requireSame(left);
  assert.is(loggedOn(left[1]!).length, 2);
});

test('a log that is enabled later backfills existing certificates in batches', () => {
  const before = new Rig({ node: 'a' });
  issue(before, 'a.test');
  const { database, metadata } = before;
  const [certificate] = before.select({ kind: 'certificate', limit: 1 });
  for (let number = 0; number < 600; number++) {
    const id = `00${number.toString(16).padStart(4, '0')}`;
    database.set(`certificate/${id}`, { ...certificate!, id });
  }
  const rig = new Rig({ node: 'a', database, metadata, policy });
  for (let seconds = 0; seconds < 10; seconds++) rig.advance(1000);
  assert.match(noteOf(rig), /^log 602 /);
  const batches = rig.select({ kind: 'log.batch', limit: 1000 });
  assert.ok(batches.every(({ fields }) => (fields['entries'] as string[]).length <= 256));
  assert.is(rig.select({ kind: 'log.place', limit: 1000 }).length, 601);
});

test('a re-enabled log backfills certificates issued in the meantime, whatever their serials', () => {
  const before = new Rig({ node: 'a' });
  issue(before, 'a.test');
  const [certificate] = before.select({ kind: 'certificate', limit: 1 });
  const runWith = ({ database, metadata, voteFile }: Rig, serials: readonly string[]): Rig => {
    for (const id of serials) database.set(`certificate/${id}`, { ...certificate!, id });
    // State left by an older version, which forces a full scan.
    database.delete('log.known/log');
    const log = { ...LOG, ...(voteFile !== undefined && { voteFile }) };
    const rig = new Rig({ node: 'a', database, metadata, policy: { log } });
    for (let seconds = 0; seconds < 15; seconds++) rig.advance(1000);
    return rig;
  };
  const serials = Array.from({ length: 1400 }, (_, at) => `00${at.toString(16).padStart(4, '0')}`);
  const [later, earlier] = [0, 1].map((odd) => serials.filter((_, at) => at % 2 === odd));
  const first = runWith(before, earlier!);
  assert.match(noteOf(first), /^log 702 /);
  assert.match(noteOf(runWith(first, later!)), /^log 1402 /);
});

test('scans for orders that did not fit are rate-limited', () => {
  const log = new IssuanceLog(LOG);
  const scansAt = (monoMs: number): boolean => {
    log.takeDue(monoMs);
    log.hasPendingWork = false;
    log.planNext(false, monoMs);
    log.orders.leaveOut();
    return log.takeLeftOutOrders(monoMs);
  };
  log.begin('a', { votes: firstVotes(['a']), head: '', epoch: 0, voter: 'a', count: 0 }, 0);
  assert.equal([0, 1].map(scansAt), [true, false]);
  assert.is(log.nextMonoMs, LOG_LIMITS.logRetryMs);
  assert.ok(scansAt(log.nextMonoMs));
});

test('a batch that includes the first entry stays within the size that peers accept', () => {
  const log = new IssuanceLog(LOG);
  log.begin('a', { votes: firstVotes(['a']), head: '', epoch: 0, voter: 'a', count: 0 }, 0);
  const names = ['order:abc:1', 'order:abd:1', 'order:abe:1', 'order:abf:1'];
  for (const name of names) log.enqueueOrder(name, 0);
  // With the space after the name all of them would fit exactly.
  const entry = 'A'.repeat(LOG_LIMITS.logBatchLength / names.length - names[0]!.length - 1);
  const fields = { status: 'processing', entry: { at: '1', value: { entry } } };
  const get = (kind: string, id: string): object | undefined => {
    return kind === 'order' ? { kind, id, fields } : undefined;
  };
  const { entries } = composeBatch({ need: () => {}, get } as unknown as Transaction, {
    log,
    node: 'a',
    cluster: undefined,
  })!;
  assert.is(entries.length, 4);
  assert.ok(entries.join('').length <= LOG_LIMITS.logBatchLength);
});

test('certificates from an earlier log are appended before an order that would reuse their serials', () => {
  const log = new IssuanceLog(LOG);
  log.begin('a', { votes: firstVotes(['a']), head: '', epoch: 0, voter: 'a', count: 0 }, 0);
  const former = [1, 2].map(serialAt);
  log.enqueueOrder('order:new:1', 0);
  for (const serial of former) log.enqueue(serial, 0);
  const order = { status: 'processing', entry: { at: '1', value: { entry: 'AAAA' } } };
  const fields = { made: { value: { der: 'MAIwAA==' } } };
  const get = (kind: string, id: string): object | undefined => {
    if (kind === 'order') return { kind, id, fields: order };
    return kind === 'certificate' && former.includes(id) ? { kind, id, fields } : undefined;
  };
  const tx = { need: () => {}, get, primitives: PRIMITIVES } as unknown as Transaction;
  const names = composeBatch(tx, { log, node: 'a', cluster: undefined })!.entries.map(
    (text) => text.split(' ')[0],
  );
  assert.equal(names, ['', ...former, 'order:new:1']);
});

test('the log appends early when its in-memory queue is nearly full', () => {
  const log = { ...LOG, intervalMs: 3_600_000 };
  const rig = new Rig({ node: 'a', policy: { log } });
  issue(rig, 'a.test');
  rig.advance(1000);
  for (let number = 1; number <= LOG_LIMITS.logBacklog; number++) storeOwnCertificate(rig, number);
  for (let seconds = 0; seconds < 20; seconds++) rig.advance(1000);
  const [, size] = noteOf(rig).split(' ');
  assert.ok(Number(size) > LOG_LIMITS.logBacklog - 256, size);
});

test('the log stops waiting for an order that disappears before its entry is appended', () => {
  const log = new IssuanceLog(LOG);
  const durable = { votes: firstVotes(['a']), head: '', epoch: 0, voter: 'a', count: 0 };
  log.begin('a', durable, 0);
  log.awaitOrder('order:gone:1', undefined, 0);
  const nothingThere = { need: () => {}, get: () => undefined } as unknown as Transaction;
  composeBatch(nothingThere, { log, node: 'a', cluster: undefined });
  assert.is(log.awaited.size, 0);
});

test('a different key starts a new log alongside the old one', () => {
  const rig = new Rig({ node: 'a', policy });
  issue(rig, 'a.test');
  rig.advance(1000);
  rig.submit({ kind: 'configure', policy: { ...rig.policy, log: { ...LOG, id: 'next' } } });
  for (let seconds = 0; seconds < 4; seconds++) rig.advance(1000);
  const { kind, id } = checkpointKey('next');
  assert.match(checkpointOf(rig.record(kind, id)).note, /^next 2 /);
  requireSame([rig]);
});

test('an update to a certificate that is already logged does not crowd out others', () => {
  const rig = new Rig({ node: 'a', policy });
  const write = (count: number): void => {
    for (let number = 1; number <= count; number++) storeOwnCertificate(rig, number);
    for (let seconds = 0; seconds < 5; seconds++) rig.advance(1000);
  };
  write(300);
  assert.match(noteOf(rig), /^log 301 /);
  write(301);
  assert.match(noteOf(rig), /^log 302 /);
});

test.run();
