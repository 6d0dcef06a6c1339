// Above certain sizes a message is compressed, and then packed on the worker thread. On every path it
// must arrive intact, a bad one must be refused, and the next one must get through.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../core/lib/json.ts';
import type { Channel } from './channel.ts';
import { COMPACT, QUICK } from './content.ts';
import { INLINE_BYTES } from './open-channel.ts';
import { CALL, endShared, LIMITS, refused, refusedAny, sharedPair } from './testing/pair.ts';

type Transit = (body: Uint8Array) => Uint8Array;
type Send = (from: Channel, to: Channel, json: Json, transit: Transit) => Promise<unknown>;

/** Each returns what has arrived. */
const MESSAGES: { readonly [name: string]: Send } = {
  'sync request': async (from, to, json, transit) => {
    const { body } = await from.sealSync(to.node, json, null);
    return (await to.openSync(from.node, transit(body))).ask;
  },
  'sync response': async (from, to, json, transit) => {
    const sent = await to.sealSync(from.node, null, null);
    const body = await from.sealAnswer(await from.openSync(to.node, sent.body), json);
    return to.openAnswer(sent, from.node, transit(body));
  },
  'fast request': async (from, to, question, transit) => {
    const { body } = await from.sealFast(to.node, { kind: 'poll', question });
    const { call } = await to.openFast(from.node, transit(body));
    return call.kind === 'poll' && call.question;
  },
  'fast response': async (from, to, json, transit) => {
    const sent = await to.sealFast(from.node, CALL);
    const body = await from.sealFastAnswer(await from.openFast(to.node, sent.body), { json });
    return (await to.openFastAnswer(sent, from.node, transit(body))).json;
  },
};

const THRESHOLDS = [COMPACT.fromBytes, QUICK.fromBytes, INLINE_BYTES];
const intact: Transit = (body) => body;

test.after(endShared);

for (const [name, message] of Object.entries(MESSAGES)) {
  const send = async (json: Json, transit = intact) => {
    const [alice, bob] = await sharedPair();
    const [from, to] = name.endsWith('request') ? [alice, bob] : [bob, alice];
    return message(from, to, json, transit);
  };
  const assertArrives = async (text: string) =>
    assert.ok((await send(text)) === text, `${text.length} characters must arrive intact`);

  test(`a ${name} arrives intact on both sides of each threshold`, async () => {
    for (const bytes of THRESHOLDS) {
      // With its quotes, a fast response is exactly at the threshold, and then one byte above it.
      for (const length of [bytes - 200, bytes - 2, bytes - 1])
        await assertArrives('x'.repeat(length));
      // Below the threshold in characters, and above it in bytes.
      await assertArrives('€'.repeat(bytes / 2));
    }
  });

  test(`a bad ${name} is refused above each threshold, and the next one arrives`, async () => {
    for (const bytes of THRESHOLDS) {
      const text = 'x'.repeat(bytes);
      const deep = Array.from({ length: 50 }).reduce<Json>((inner) => [inner], text);
      await refused('decoding', () => send(deep));
      const truncated: Transit = (body) => body.subarray(0, -1);
      await refusedAny(['signature', 'decryption'], () => send(text, truncated));
      await assertArrives(text);
    }
    await refused('size', () => send('x'.repeat(LIMITS.inflatedBytes)));
    await assertArrives('x'.repeat(INLINE_BYTES));
  });
}

test.run();
