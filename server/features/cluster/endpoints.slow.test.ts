// Forwarded requests, from the peer's message to this node's core, which the test fakes.

import { randomBytes } from 'node:crypto';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Relayed, Via, WebRequest, WebResponse } from '../../../core/lib/web.ts';
import type { Answered } from '../../../core/runtime/host/host.ts';
import type { Unanswered } from '../../../core/runtime/peer-call.ts';
import { createMetrics } from '../../../io/metrics.ts';
import { type Channel, NODE_ID_HEADER } from '../../../io/peer/channel/channel.ts';
import { readOutcome } from '../../../io/peer/channel/fast-call.ts';
import { openChannel } from '../../../io/peer/channel/open-channel.ts';
import { Handover } from '../../../io/peer/handover.ts';
import { PeerClient } from '../../../io/peer/https-client.ts';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { makeNodeKeys } from '../../../io/peer/identity/node-keys.ts';
import { Intake } from '../../../io/peer/intake.ts';
import { GOSSIP_PATHS } from '../../../io/peer/paths.ts';
import { PeerLog } from '../../../io/peer/peer-log.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { withHeldTimeouts } from '../../../io/testing/timeouts.ts';
import { until } from '../../../tools/rig/until.ts';
import { createServer, send } from '../../http/server.ts';
import { Endpoints, type PeerSide } from './endpoints.ts';

const ANSWER: WebResponse = { status: 201, headers: [], body: 'made', route: 'new-order' };

interface Core {
  readonly requests: (readonly [WebRequest, Via | undefined])[];
  abandoned: number;
  answer: (answered: Answered<WebResponse>) => void;
  clockError: string | undefined;
  readonly handover: Handover;
}

async function withNode(
  run: (
    core: Core,
    relay: (timeoutMs?: number) => Promise<Relayed | Unanswered>,
    caller: string,
  ) => Promise<void>,
): Promise<void> {
  const secrets = ClusterSecret.of(randomBytes(32)).rotations;
  const tolerance = { skewToleranceMs: 30_000, maxAgeMs: 30_000 };
  const limits = { ...tolerance, sealedBytes: 16_000_000, inflatedBytes: 64_000_000 };
  const [caller, called] = ['a', 'b'].map((name) => {
    const keys = makeNodeKeys(`http://${name}.test`, Date.now());
    return openChannel({ keys, secrets, nowMs: Date.now, limits });
  }) as [Channel, Channel];
  caller.members({ members: [called.descriptor], removed: [], leaving: [] });
  called.members({ members: [caller.descriptor], removed: [], leaving: [] });
  caller.noteBoot(called.node, called.boot);
  const core: Core = {
    requests: [],
    abandoned: 0,
    answer: (respond) => respond(ANSWER),
    clockError: undefined,
    handover: new Handover(),
  };
  const driver = {
    command: async () => undefined,
    request: (web: WebRequest, answered: Answered<WebResponse>, via?: Via) => {
      core.requests.push([web, via]);
      core.answer(answered);
      return () => core.abandoned++;
    },
  };
  const calls = {
    get clockError() {
      return core.clockError;
    },
  };
  const side = { channel: called, driver, calls, handover: core.handover } as unknown as PeerSide;
  const endpoints = new Endpoints(
    () => side,
    () => undefined,
    new PeerLog(SILENT_LOG),
    createMetrics(),
    new Intake(),
  );
  const server = createServer(async (message, reply) => {
    const response = await endpoints.answer('fast', message);
    if (response !== undefined) send(message, reply, response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new PeerClient();
  const relay = async (timeoutMs = 60_000): Promise<Relayed | Unanswered> => {
    const call = { kind: 'relay', target: '/acme/new-order', isSpent: true, body: '{}' } as const;
    const sent = await caller.sealFast(called.node, call);
    const { path, type, maxBytes } = GOSSIP_PATHS.fast;
    const headers = { 'Content-Type': type, [NODE_ID_HEADER]: caller.node };
    const answer = await client.post({ url, path, headers, body: sent.body, timeoutMs, maxBytes });
    assert.is(answer.status, 200, answer.body.toString());
    return readOutcome(await caller.openFastAnswer(sent, called.node, answer.body));
  };
  try {
    await meet(caller, called);
    await run(core, relay, caller.node);
  } finally {
    client.close();
    server.closeAllConnections();
    server.close();
    await Promise.all([caller.close(), called.close()]);
  }
}

/** The sync response gives the caller the key for fast calls. */
async function meet(caller: Channel, called: Channel): Promise<void> {
  const sent = await caller.sealSync(called.node, 1, null);
  const body = await called.sealAnswer(await called.openSync(caller.node, sent.body), 1);
  await caller.openAnswer(sent, called.node, body);
}

test('a forwarded request is served as if the client had sent it directly', async () => {
  await withNode(async ({ requests }, relay, from) => {
    const { status, headers, body } = ANSWER;
    assert.equal(await relay(), { status, headers, body });
    const web = { method: 'POST', target: '/acme/new-order', body: '{}' };
    const contentType = 'application/jose+json';
    assert.equal(requests, [
      [
        { ...web, contentType },
        { from, isSpent: true },
      ],
    ]);
  });
});

test('a request can be handed back, and the outcome of one on a stopping node is unknown', async () => {
  await withNode(async (core, relay) => {
    for (const handedBack of ['yours', 'not taken'] as const) {
      core.answer = (respond) => respond({ ...ANSWER, handedBack });
      assert.is(await relay(), handedBack);
    }
    core.answer = (respond) => respond(undefined);
    assert.is(await relay(), 'lost');
  });
});

test('a stopping node takes no new forwarded request, and waits for the one in flight', async () => {
  await withNode(async (core, relay) => {
    const arrived = new Promise<Answered<WebResponse>>((resolve) => {
      core.answer = resolve;
    });
    const inFlight = relay();
    const answer = await arrived;
    let isOver = false;
    const handover = core.handover.begin().then(() => (isOver = true));
    assert.equal([await relay(), isOver], ['not taken', false]);
    answer(ANSWER);
    await Promise.all([handover, inFlight]);
    assert.is(core.requests.length, 1);
  });
});

test('a node whose clock is wrong accepts no forwarded requests', async () => {
  await withNode(async (core, relay) => {
    core.clockError = 'the clock of this node is wrong';
    assert.is(await relay(), 'not taken');
    assert.equal(core.requests, []);
  });
});

test('a forwarded request is abandoned when the other node hangs up', async () => {
  await withNode(async (core, relay) => {
    const arrived = new Promise((resolve) => {
      core.answer = resolve;
    });
    const outcome = await withHeldTimeouts(async (findTimeout) => {
      const relayed = relay(1_000).catch((error: Error) => error.message);
      await arrived;
      (await findTimeout(1_000))();
      return await relayed;
    });
    assert.is(outcome, 'timed out after 1 s');
    await until(
      () => core.abandoned === 1,
      () => 'its client is still waited for',
    );
    core.answer = (respond) => respond(ANSWER);
    await relay();
    assert.is(core.abandoned, 1);
  });
});

test.run();
