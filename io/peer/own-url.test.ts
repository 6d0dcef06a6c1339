// A node's check of its own URL, where a copy or another node may respond, as behind a load balancer.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMetrics } from '../metrics.ts';
import { SILENT_LOG } from '../testing/logs.ts';
import { allowWarnings } from '../testing/warnings.ts';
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

function ownCalls(): Calls {
  return new Calls(own, new PeerLog(SILENT_LOG), createMetrics());
}

async function yieldsAfterCheck(): Promise<boolean> {
  const calls = ownCalls();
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

test('a URL at which another node responded is checked again within seconds', async () => {
  allowWarnings('other nodes cannot reach this node');
  const other = channelOf(makeNodeKeys('http://other.test', NOW), []);
  const calls = ownCalls();
  const { now } = performance;
  const isTakenAt = async (monoMs: number, responder: Channel): Promise<boolean> => {
    performance.now = () => monoMs;
    route = (body) => responder.answerHandshake(body).body;
    await calls.checkOwnUrl(() => {});
    return calls.isOwnUrlTaken;
  };
  try {
    assert.equal([await isTakenAt(0, other), await isTakenAt(5_000, own)], [true, false]);
  } finally {
    performance.now = now;
    calls.close();
  }
});

test.run();
