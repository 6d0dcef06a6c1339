// After three rekeys, a copy of a member with each earlier secret tries each kind of message.
// Invariant: it is admitted only if that member has confirmed no later secret, and it never gets the
// settings that a joining machine gets.

import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { shareId } from '../../../core/channel/secrets.ts';
import { ClusterSecret, SEED_BYTES } from '../identity/cluster-secret.ts';
import { markedKey } from '../identity/marked-key.ts';
import type { Channel } from './channel.ts';
import { makeJoinRequest, requireJoinRequest } from './join-config.ts';
import { callFast, end, exchange, pair, refused } from './testing/pair.ts';

const REKEYS = 3;
/** By generation. */
const SECRETS = [ClusterSecret.of(randomBytes(SEED_BYTES))];
for (let count = 0; count < REKEYS; count++) SECRETS.push(SECRETS[count]!.rotate(markedKey()));
const CURRENT = SECRETS[REKEYS]!;
const EARLIER = SECRETS.slice(0, REKEYS);

const MESSAGES: { readonly [name: string]: (copy: Channel, peer: Channel) => Promise<unknown> } = {
  handshake: async (copy, peer) => peer.answerHandshake(copy.introduce('').body),
  'sync request': (copy, peer) => exchange(copy, peer),
  'sync response': (copy, peer) => exchange(peer, copy),
};

let copy: Channel;
let peer: Channel;
test.before(async () => {
  [copy, peer] = await pair();
});
test.after(end);

/** The two start a session under `secret`. Then only the peer follows the rekeys. */
async function leaveBehind(secret: ClusterSecret, confirmed: number): Promise<void> {
  const members = { members: [copy.descriptor], removed: [], leaving: [] };
  for (const channel of [copy, peer]) channel.rekey(secret.rotations);
  peer.members(members);
  await exchange(copy, peer);
  await callFast(copy, peer);
  const pending = SECRETS.slice(confirmed + 1);
  peer.members({
    ...members,
    pendingShares: pending.map((each) => shareId(copy.node, each.fingerprint)),
  });
  peer.rekey(CURRENT.rotations);
}

for (const [name, send] of Object.entries(MESSAGES)) {
  test(`a ${name} must prove the last secret that its node has confirmed`, async () => {
    for (const secret of EARLIER) {
      for (let confirmed = 0; confirmed <= REKEYS; confirmed++) {
        await leaveBehind(secret, confirmed);
        const isOutdated = secret.generation < confirmed;
        if (isOutdated) await refused('secret', () => send(copy, peer));
        else await send(copy, peer);
        assert.is(peer.hasOutdatedSecret(copy.node), isOutdated);
      }
    }
  });
}

test('a session from before a confirmed rekey carries no call in either direction', async () => {
  for (const secret of EARLIER) {
    for (let confirmed = secret.generation + 1; confirmed <= REKEYS; confirmed++) {
      await leaveBehind(secret, confirmed);
      await refused('no-fast-key', () => callFast(copy, peer));
      await leaveBehind(secret, confirmed);
      await refused('no-fast-key', () => callFast(peer, copy));
    }
  }
});

test('a join request is refused under every earlier secret', async () => {
  const join = async (secret: ClusterSecret) =>
    requireJoinRequest(CURRENT.keys('membership'), makeJoinRequest(secret.key('membership')));
  await join(CURRENT);
  for (const secret of EARLIER) await refused('secret', () => join(secret));
});

test.run();
