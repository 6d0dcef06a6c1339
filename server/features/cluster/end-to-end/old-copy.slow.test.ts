// After a rekey, a restored copy of an earlier backup is kept out.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REFUSALS } from '../../../../core/channel/refusal.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { openStore } from '../../../node/store.ts';
import { databaseConfig } from '../../../testing/config.ts';
import {
  type Rig,
  type TappedNode,
  untilConfirmed,
  untilSynced,
  withNodes,
} from '../testing/tapped-nodes.ts';

allowWarnings('a node that was stolen before', 'this host has no journal of this', 'this node');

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

test.run();
