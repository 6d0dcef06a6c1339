// After a rekey, a restored copy of an earlier backup is kept out. Release 0.7 cannot prove the secret,
// so it syncs only until the first rekey after all nodes have upgraded.

import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { REFUSALS } from '../../../../core/channel/refusal.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { installRelease } from '../../../../tools/rig/release-build.ts';
import { releaseNamed } from '../../../../tools/rig/releases.ts';
import { openTestbed } from '../../../../tools/rig/testbed.ts';
import { openStore } from '../../../node/store.ts';
import { databaseConfig } from '../../../testing/config.ts';
import {
  type Rig,
  type TappedNode,
  untilConfirmed,
  untilSynced,
  withNodes,
} from '../testing/tapped-nodes.ts';

const test = suite();
const releases = await openTestbed();
let installed: Promise<string> | undefined;

test.after(() => releases.close());

async function rollBack({ server }: TappedNode): Promise<void> {
  installed ??= installRelease(releaseNamed('0.7'), releases.directory);
  server.rollBack(await installed);
}

/** Backs up `original`, rekeys, and restores the backup on a spare host, which is not started. */
async function oldCopy(rig: Rig, original: TappedNode, peer: TappedNode): Promise<TappedNode> {
  const backup = await original.backUp();
  await original.run('node', 'rotate');
  await original.rekey();
  await untilConfirmed(original.savedFingerprint, original, peer);
  const copy = await rig.add('copy');
  await copy.setPeers(peer).restoreAll(backup);
  return copy;
}

/** Starts `outdated`. A sealed sync must be refused while each side has a write for the other. */
async function assertKeptOut(outdated: TappedNode, member: TappedNode): Promise<void> {
  await member.server.untilReady();
  const inside = await member.write();
  await outdated.restart();
  await outdated.server.untilReady();
  const outside = await outdated.write();
  const wasRefused = member.watch(outdated, 'sync', REFUSALS.secret.status);
  await member.until('answer a sync', async () => wasRefused() || (await member.has(outside)));
  assert.not(await member.has(outside), 'an outdated node must not write to the cluster');
  assert.not(await outdated.has(inside), "an outdated node must not receive the cluster's data");
  assert.ok((await member.metric('refusals_total{reason="secret"}')) > 0);
  assert.ok(await member.server.isReady(), 'a member must keep serving');
}

/** Gives a stopped node the public descriptor of another, so that it needs no handshake to sync. */
async function copyDescriptor(from: TappedNode, to: TappedNode): Promise<void> {
  const open = ({ server }: TappedNode) =>
    openStore(SCHEMA, databaseConfig(`sqlite://${server.databaseFile}`), { mustExist: true });
  const [source, target] = [await open(from), await open(to)];
  const records = (await source.select({ kind: 'node', limit: 9 })).filter(
    ({ id }) => id === from.id,
  );
  await target.commit({ records, forget: [], meta: new Map() });
  await Promise.all([source.close(), target.close()]);
}

/** Restarts `b`. Each node must then accept sealed and fast calls from the other. */
async function assertSyncAfterRestart(a: TappedNode, b: TappedNode): Promise<void> {
  const watch = (name: 'sync' | 'fast') => [a.watch(b, name, 200), b.watch(a, name, 200)];
  await b.server.kill();
  const sealed = watch('sync');
  await b.restart();
  const calls = [...sealed, ...watch('fast')];
  // A sealed sync may carry a write before its fast call does, so one write may not be enough.
  await a.until('sync on both channels', async () => {
    await untilSynced(a, b);
    return calls.every((hasPassed) => hasPassed());
  });
}

test('an old copy is kept out, and does not disturb its original', () =>
  withNodes(2, async (rig, a, b) => {
    await assertKeptOut(await oldCopy(rig, a, b), b);
    await untilSynced(a, b);
  }));

test('an old copy is kept out by a node that has restarted, and has not met the original since', () =>
  withNodes(2, async (rig, a, b) => {
    const copy = await oldCopy(rig, a, b);
    await a.server.kill();
    await b.restart();
    await assertKeptOut(copy, b);
    await a.restart();
    await untilSynced(a, b);
  }));

test('an old copy is kept out by a node that joined later', () =>
  withNodes(2, async (rig, a, b) => {
    const copy = await oldCopy(rig, a, b);
    await a.server.kill();
    const later = await rig.add('later', b.server.caDirectory);
    await later.setPeers(b).restart();
    await untilSynced(b, later);
    await Promise.all([b.server.kill(), later.server.stop()]);
    await copyDescriptor(later, copy);
    await later.restart();
    await assertKeptOut(copy.setPeers(later), later);
  }));

test('an old copy is kept out by a node with an old database and the current secret file', () =>
  withNodes(2, async (rig, a, b) => {
    const backup = await b.backUp();
    const copy = await oldCopy(rig, a, b);
    await a.server.kill();
    await b.restoreDatabase(backup);
    await b.restart();
    await assertKeptOut(copy, b);
  }));

test('an old copy is kept out when it runs 0.7', () =>
  withNodes(2, async (rig, a, b) => {
    const copy = await oldCopy(rig, a, b);
    await rollBack(copy);
    await assertKeptOut(copy, b);
    await untilSynced(a, b);
  }));

test('a node can run 0.7 until the first rekey without a 0.7 member', () =>
  withNodes(2, async (_, a, b) => {
    await rollBack(b);
    await assertSyncAfterRestart(a, b);

    assert.match((await a.rekey()).err, /warning:.*backups/);
    assert.is((await a.secret()).enforced, false);
    assert.is(b.savedFingerprint, a.savedFingerprint);
    await untilSynced(a, b);
    await assertSyncAfterRestart(b, a);
    b.server.upgrade();
    await assertSyncAfterRestart(a, b);
    await rollBack(b);
    await assertSyncAfterRestart(a, b);
    b.server.upgrade();
    await assertSyncAfterRestart(a, b);

    assert.not.match((await a.rekey()).err, /warning:.*backups/);
    assert.is((await a.secret()).enforced, true);
    await rollBack(b);
    await b.server.kill();
    await assertKeptOut(b, a);
    b.server.upgrade();
    await assertSyncAfterRestart(a, b);
  }));

test.run();
