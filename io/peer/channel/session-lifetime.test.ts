// The session key of two peers ends at its time, whatever they send with it.

import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { KEY_LIFETIME_MS } from '../../../core/channel/session-keys.ts';
import { CALL, callFast, clock, end, exchange, pair, refused } from './testing/pair.ts';

const test = suite('the lifetime of a session key');
test.after.each(end);

test('a delayed call expires with its key, even if the wall clock shows no delay', async () => {
  const [alice, bob] = await pair();
  const [early, late] = [
    await bob.sealFast(alice.node, CALL),
    await bob.sealFast(alice.node, CALL),
  ];
  clock.monoMs = KEY_LIFETIME_MS - 1;
  await exchange(bob, alice);
  await callFast(bob, alice);
  assert.equal((await alice.openFast(bob.node, early.body)).call, CALL);
  clock.monoMs = KEY_LIFETIME_MS;
  await refused('no-fast-key', () => alice.openFast(bob.node, late.body));
  await callFast(bob, alice);
});

test('a sealed sync replaces a key that has expired', async () => {
  const [alice, bob] = await pair();
  clock.monoMs = KEY_LIFETIME_MS / 4;
  await callFast(bob, alice);
  clock.monoMs = KEY_LIFETIME_MS;
  await refused('no-fast-key', () => callFast(bob, alice));
  await exchange(bob, alice);
  await callFast(bob, alice);
  await callFast(alice, bob);
});

test.run();
