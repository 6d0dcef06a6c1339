// Two copies of a node that advertise the same URL, as behind a load balancer.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createLog } from '../log.ts';
import { createMetrics } from '../metrics.ts';
import { Calls } from './calls.ts';
import type { Channel } from './channel/channel.ts';
import { channelOf, end, NOW } from './channel/testing/pair.ts';
import { makeNodeKeys } from './identity/node-keys.ts';
import { PeerLog } from './peer-log.ts';

/** Handles a handshake at the shared URL. */
let route: (body: Uint8Array) => Uint8Array;
const balancer = createServer(async (request, response) => {
  response.end(route(await buffer(request)));
});
let own: Channel;
let copy: Channel;

test.before(async () => {
  await once(balancer.listen(0, '127.0.0.1'), 'listening');
  const keys = makeNodeKeys(`http://127.0.0.1:${(balancer.address() as AddressInfo).port}`, NOW);
  own = channelOf(keys, []);
  copy = channelOf(keys, []);
});
test.after(async () => {
  balancer.close();
  await end();
});

async function yieldsAfterCheck(): Promise<boolean> {
  const log = createLog({
    level: 'warn',
    format: 'text',
    timestamps: false,
    now: Date.now,
    write: () => {},
  });
  const calls = new Calls(own, new PeerLog(log), createMetrics());
  let hasYielded = false;
  await calls.checkOwnUrl(() => {
    hasYielded = true;
  });
  calls.close();
  return hasYielded;
}

test('a node that reaches itself keeps serving, even if a proxy drops its headers', async () => {
  route = (body) => own.answerHandshake(body).body;
  assert.not(await yieldsAfterCheck());
});

test('a node yields to a copy that responds at its URL', async () => {
  route = (body) => copy.answerHandshake(body).body;
  assert.ok(await yieldsAfterCheck());
});

test('a node does not yield to a copy that may be yielding to it', async () => {
  route = (body) => {
    own.answerHandshake(copy.introduce(copy.descriptor.url).body);
    return copy.answerHandshake(body).body;
  };
  assert.not(await yieldsAfterCheck());
});

test.run();
