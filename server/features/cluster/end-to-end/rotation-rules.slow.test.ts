// When a node of a cluster may rotate its KEM key, and that its peers keep talking to it.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { EMPTY_REQUEST } from '../../../../core/testing/empty-page.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { Liar } from '../../../testing/byzantine.ts';
import type { Member } from '../../../testing/member.ts';
import { withMembers } from '../../../testing/members.ts';
import {
  descriptorOf,
  exchange,
  HEADERS,
  post,
  type Reply,
  ROTATE,
  rotate,
} from '../../../testing/rotation.ts';

/** Delays all peer calls to a node until `run` has ended, so that it learns nothing from them. */
async function whilePeersWait<T>(at: Member, run: () => Promise<T>): Promise<T> {
  const view = at.engine.gossip();
  if (typeof view === 'string') throw new Error(view);
  const { channel } = view;
  const { openSync, openFast } = channel;
  const outcome = run();
  channel.openSync = (...call) => outcome.then(() => openSync.apply(channel, call));
  channel.openFast = (...call) => outcome.then(() => openFast.apply(channel, call));
  try {
    return await outcome;
  } finally {
    Object.assign(channel, { openSync, openFast });
  }
}

test('rotation is rejected on a standalone node, from a browser and with a wrong method', async () => {
  await withMembers(async (start) => {
    const [alone, a] = [await start('alone'), await start('a', { gossip: {} })];
    const before = descriptorOf(a);
    const none = await post(alone);
    assert.is(none.status, 409);
    assert.is(none.body['code'], 'not_enabled');
    assert.is((await post(a, { ...HEADERS, Origin: 'https://evil.test' })).status, 403);
    assert.is((await post(a, { 'Content-Type': 'text/plain' })).status, 415);
    assert.is((await fetch(`${a.url}${ROTATE}`)).status, 405);
    assert.equal(descriptorOf(a), before);
  });
});

test('a second rotation waits for a live member that has not received the first', async () => {
  await withMembers(async (start) => {
    // Nodes call each other only to push writes.
    const a = await start('a', { gossip: { intervalSecs: 3600 } });
    const b = await start('b', { gossip: { peers: [a.url], intervalSecs: 3600 } });
    const rotateAfterNews = (rotation: () => Promise<boolean>): Promise<void> => {
      return until(
        async () => {
          await new AcmeClient().register(b);
          return await rotation();
        },
        () => a.lines.join('\n'),
      );
    };
    const rotates = async (): Promise<boolean> => (await post(a)).status === 200;
    let early!: Reply;
    await rotateAfterNews(() =>
      whilePeersWait(a, async () => {
        if (!(await rotates())) return false;
        early = await post(a);
        return true;
      }),
    );
    assert.is(early.status, 409);
    assert.match(early.body['error'], `current key yet: ${b.node} at ${b.url}`);
    assert.is(early.body['code'], 'rotation_pending');
    const kem = descriptorOf(a).kem;
    await rotateAfterNews(rotates);
    assert.is.not(descriptorOf(a).kem, kem);
    await exchange(a, b, 'twice');
  });
});

/** Joins as a member that never applies what it receives. The result sends another sync request. */
async function joinDeaf(deaf: Liar, at: Member): Promise<() => Promise<unknown>> {
  const id = await deaf.join(at.url);
  const sync = (): Promise<unknown> => deaf.sync(at.url, id, EMPTY_REQUEST, null);
  await until(
    async () => typeof (await sync()) !== 'number',
    () => at.lines.join('\n'),
  );
  return sync;
}

test('a member that called recently and has seen nothing blocks a rotation', async () => {
  await withMembers(async (start, atEnd, directory) => {
    // A member counts as present for a few intervals after its last call.
    const a = await start('a', { gossip: { intervalSecs: 3600 } });
    const deaf = new Liar(directory);
    atEnd(() => deaf.close());
    await joinDeaf(deaf, a);
    assert.match((await post(a)).body['error'], deaf.node);
  });
});

test('a message sealed to the previous key is answered', async () => {
  allowWarnings('message cannot be decrypted');
  await withMembers(async (start, atEnd, directory) => {
    const a = await start('a', { gossip: {} });
    const deaf = new Liar(directory);
    atEnd(() => deaf.close());
    const sync = await joinDeaf(deaf, a);
    await rotate(a);
    assert.type(await sync(), 'object');
    await rotate(a);
    assert.type(await sync(), 'number', 'that key is gone');
  });
});

test('a node restarted after a rotation reconnects as usual', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    await rotate(a);
    const rotated = descriptorOf(a);
    const { node, port } = a;
    await a.close();
    const again = await start('a', { port, gossip: {} });
    assert.is(again.node, node);
    assert.equal(descriptorOf(again), rotated);
    await exchange(again, b, 'again');
    await rotate(again);
    await exchange(again, b, 'once-more');
  });
});

test.run();
