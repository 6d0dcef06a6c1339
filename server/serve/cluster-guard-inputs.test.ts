// The cases of guard-inputs.test.ts that need a peer, or a clock that skips hours.
// Invariant: a case stops the clock that it tests, or leaves minutes of room for a slow machine.

import * as assert from 'uvu/assert';
import { DAY_MS } from '../../core/lib/time.ts';
import { EMPTY_REQUEST } from '../../core/testing/empty-page.ts';
import { allowWarnings, NODE_REMOVED, NODE_STOPS } from '../../io/testing/warnings.ts';
import { until } from '../../tools/rig/until.ts';
import { runExpecting } from '../cli/testing/command.ts';
import { holdsJobsLease } from '../features/cluster/jobs-lease.ts';
import { FileNode } from '../features/cluster/testing/file-node.ts';
import type { OperatorSide } from '../node/engine.ts';
import { Liar } from '../testing/byzantine.ts';
import { HOUR_MS, START_MS, setClock } from '../testing/clock.ts';
import { fixSuite, skipTime } from '../testing/fixes.ts';
import type { Member } from '../testing/member.ts';
import { withMembers } from '../testing/members.ts';
import { startTap } from '../testing/tap.ts';

/** Sends a sync request from a clock that shows this time. Resolves to the status. */
type Sync = (atMs: number) => Promise<number>;

const test = fixSuite();

const sideOf = (node: Member) => node.engine.operator() as OperatorSide;
const isStored = async (node: Member, kind: string, id: string) =>
  (await sideOf(node).records.load([{ kind, id }])).some(Boolean);
const waitFor = (node: Member, goal: string, isReached: () => boolean | Promise<boolean>) =>
  until(isReached, () => `the node must ${goal}:\n${node.lines.join('\n')}`);

/** Runs a node and a peer that has its own clock, and answers no calls. */
const withPeer = (gossip: object, run: (sync: Sync, node: Member) => Promise<void>) =>
  withMembers(async (start, atEnd, directory) => {
    allowWarnings(...NODE_STOPS, 'message timestamp is out of range');
    setClock(START_MS);
    const node = await start('a', { gossip });
    const { url, close } = await startTap(node.url, () => true);
    let peerMs = START_MS;
    const peer = new Liar(directory, { url, nowMs: () => peerMs });
    atEnd(() => peer.close().then(close));
    const id = await peer.join(node.url);
    const sync: Sync = async (atMs) => {
      peerMs = atMs;
      const response = await peer.sync(node.url, id, EMPTY_REQUEST, null);
      return typeof response === 'number' ? response : 200;
    };
    await waitFor(node, 'admit its peer', async () => (await sync(START_MS)) === 200);
    await run(sync, node);
  });

test('gossip.skewToleranceMs trips its guard', () =>
  withPeer({ clockSkewToleranceSecs: 40 }, async (sync) => {
    for (const sign of [1, -1]) {
      assert.is(await sync(START_MS + sign * 40_000), 200);
      assert.is(await sync(START_MS + sign * 40_001), 412);
    }
  }));

test('gossip.maxAgeMs trips its guard', () =>
  withPeer({ gossipEnvelopeMaxAgeSecs: 20 }, async (sync) => {
    assert.is(await sync(START_MS - 20_000), 200);
    assert.is(await sync(START_MS - 20_001), 412);
    assert.is(await sync(START_MS + 20_001), 200);
  }));

test('host.clock trips its guard', () =>
  withPeer({}, async (sync, node) => {
    allowWarnings("this node's clock is wrong");
    const statuses = async (atMs: number): Promise<string> => {
      setClock(atMs);
      await sync(START_MS);
      const urls = [`${node.url}/readyz`, `${node.acmeUrl}/acme/new-nonce`];
      return (await Promise.all(urls.map((url) => fetch(url)))).map(({ status }) => status).join();
    };
    assert.is(await statuses(START_MS - 20_000), '200,204');
    // It stops only for a peer that has called in the last seconds, so the peer keeps calling.
    const hasStopped = async () => (await statuses(START_MS - HOUR_MS)) === '503,503';
    await waitFor(node, 'stop serving', hasStopped);
  }));

test('gossip.ownershipTtlMs trips its guard', () =>
  withMembers(async (start) => {
    const gossip = { ownershipTtlSecs: 10_000 };
    const a = await start('a', { gossip });
    const b = await start('b', { gossip: { ...gossip, peers: [a.url] } });
    await waitFor(a, 'take the lease', () => holdsJobsLease(sideOf(a)));
    await waitFor(b, 'receive the lease', () => isStored(b, 'lease', 'duty'));
    await a.close();
    const takesOverAfter = async (secs: number): Promise<boolean> => {
      skipTime(secs * 1000);
      // A claim counts only from the next call on.
      await holdsJobsLease(sideOf(b));
      return holdsJobsLease(sideOf(b));
    };
    assert.is(await takesOverAfter(0), false);
    assert.is(await takesOverAfter(10_000), false);
    // Other nodes wait 5 % longer than the holder.
    assert.is(await takesOverAfter(500), true);
  }));

test('gossip.tombstoneTtlMs trips its guard', () =>
  withMembers(async (start) => {
    setClock(START_MS);
    const node = await start('a', { gossip: { tombstoneTtlSecs: 3 * 86_400 } });
    await node.admin('/admin/operators', { name: 'root', role: 'administrator' });
    const deleteAt = async (atMs: number): Promise<string> => {
      setClock(atMs);
      const created = await node.admin('/admin/operators', { name: 'jane', role: 'auditor' });
      const { id } = (await created.json()) as { id: string };
      assert.ok((await sideOf(node).command({ kind: 'delete-operator', operator: id }))?.ok);
      return id;
    };
    const [older, newer] = [await deleteAt(START_MS), await deleteAt(START_MS + 1)];
    // A sweep goes by the time of the last one that is six hours old.
    const sweepAt = async (atMs: number, goesByMs: number): Promise<void> => {
      setClock(atMs);
      // In place of the driver's timer, which would take its real ten minutes.
      node.engine.running!.driver.submit({ kind: 'tick' });
      await waitFor(node, 'sweep', () => node.engine.trustedMs === goesByMs);
    };
    await sweepAt(START_MS + 3 * DAY_MS, START_MS);
    await sweepAt(START_MS + 3 * DAY_MS + 7 * HOUR_MS, START_MS + 3 * DAY_MS);
    await waitFor(node, 'purge', async () => !(await isStored(node, 'operator', older)));
    assert.ok(await isStored(node, 'operator', newer), 'a tombstone must stay for its whole TTL');
  }));

test('gossip.mayRejoin trips its guard', async () => {
  allowWarnings(NODE_REMOVED, 'the nodes listed as removed will stop serving');
  const a = await (await FileNode.create()).start();
  const b = await a.addPeer();
  await a.until('list its peer', () => a.text.includes(b.url));
  const { id } = b.server.engine.operator() as OperatorSide;
  await b.stop();
  await runExpecting(0, ['node', 'remove', '--force', '--config', a.file, '--', id]);
  const awaitedAfter = async (change?: () => Promise<unknown>) => {
    await a.stop().then(change);
    a.edit((text) => text.replace(/^peers = .*/m, `peers = ["${b.url}"]`));
    return (await a.start()).server.engine.running!.node.context.gossip!.membership.unknownUrls;
  };
  assert.equal(await awaitedAfter(), []);
  assert.equal(await awaitedAfter(() => a.run('node', 'rejoin', '--force', '--yes')), [b.url]);
});

test.run();
