// How the driver carries out effects, with a scripted core and a disk that the test can stall.

import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../core/lib/limits.ts';
import type { Relayed, WebResponse } from '../core/lib/web.ts';
import type { Effect, Input } from '../core/modules.ts';
import type { CallOutcome } from '../core/runtime/peer-call.ts';
import { SLICE_MS } from '../io/driver/pacer.ts';
import { assertBudgetIsRestored, withEntryCount } from '../io/testing/budget.ts';
import { withFakeTimers } from '../io/testing/fake-timers.ts';
import { Driver, type Ports } from './driver.ts';

const WEB = { method: 'POST', target: '/', contentType: 'application/jose+json', body: '{}' };
const OWN: WebResponse = { status: 200, headers: [], body: 'own', route: 'none' };
const WRITE: Effect = { kind: 'persist', records: [], forget: [], metadata: new Map() };

interface Played {
  readonly driver: Driver;
  readonly inputs: readonly Input[];
  readonly written: () => void;
}

/** `play` returns the core's effects for an input. */
function driverOf(
  play: (input: Input) => readonly Effect[],
  call: () => Promise<CallOutcome> = async () => ({ why: 'lost', reason: '' }),
  more: Partial<Ports> = {},
): Played {
  const inputs: Input[] = [];
  let written = (): void => {};
  const ports = {
    now: () => ({ wallMs: 0, monoMs: 0 }),
    entropy: (length: number) => new Uint8Array(length),
    store: {
      commit: () => {
        return new Promise<void>((resolve) => {
          written = resolve;
        });
      },
    },
    peers: { call },
    watch: { input() {}, effect() {}, commit() {} },
    fail: (error: unknown) => {
      throw error;
    },
    ...more,
  };
  const step = (_: unknown, input: Input): readonly Effect[] => {
    inputs.push(input);
    return play(input);
  };
  const driver = new Driver({ step }, ports as unknown as Ports);
  return { driver, inputs, written: () => written() };
}

test('a local response waits for the disk, but one relayed from another node does not', async () => {
  const { driver, written } = driverOf((input) => {
    if (input.kind !== 'request') return [];
    const response = input.request === 1 ? OWN : { ...OWN, body: 'theirs', from: 'other' };
    return [WRITE, { kind: 'respond', request: input.request, response }];
  });
  const logged: unknown[] = [];
  for (let n = 0; n < 2; n++) driver.request(WEB, (response) => logged.push(response?.body));
  // One turn to start them, and one to start their commit.
  await turn();
  await turn();
  assert.equal(logged, ['theirs']);
  written();
  await turn();
  assert.equal(logged, ['theirs', 'own']);
});

test('a forwarded request identifies the node that forwarded it', async () => {
  const { driver, inputs } = driverOf(() => []);
  const via = { from: 'other', isSpent: true };
  driver.request(WEB, () => {});
  driver.request(WEB, () => {}, via);
  await turn();
  const [, first, second] = inputs;
  assert.not.ok('via' in first!);
  assert.equal((second as Extract<Input, { kind: 'request' }>).via, via);
});

test('a burst does not hold up other inputs, and a request abandoned in it never runs', async () => {
  let monoMs = 0;
  const work = (): readonly Effect[] => {
    monoMs += SLICE_MS;
    return [];
  };
  const { driver, inputs } = driverOf(work, undefined, { now: () => ({ wallMs: 0, monoMs }) });
  const [, abandon] = [1, 2, 3].map(() => driver.request(WEB, () => {}));
  abandon!();
  await turn();
  driver.submit({ kind: 'tick' });
  await turn();
  assert.equal(
    inputs.map(({ kind }) => kind),
    ['boot', 'request', 'tick', 'request'],
  );
});

test('any outcome of a forwarded request becomes exactly one input', async () => {
  const answer: Relayed = { status: 200, headers: [], body: '' };
  const body = { target: '/', body: '{}', isSpent: false };
  const effect = {
    kind: 'call',
    method: 'relay',
    request: 1,
    peer: 'other',
    url: 'http://other',
    body,
  } as const;
  const ended = { ...effect, kind: 'call-ended' };
  const yours = { why: 'yours', reason: '' } as const;
  for (const [outcome, input] of [
    [async () => ({ answer }), { ...ended, from: 'other', answer }],
    [async () => yours, { ...ended, ...yours }],
    [async () => Promise.reject(new Error('a bug')), { ...ended, why: 'lost', reason: 'a bug' }],
  ] as const) {
    const play = ({ kind }: Input): readonly Effect[] => (kind === 'boot' ? [WRITE, effect] : []);
    const { inputs } = driverOf(play, outcome);
    await turn();
    assert.equal(inputs, [{ kind: 'boot' }, input]);
  }
});

test('votes that could not be saved next to the key are not sent, and other work continues', async () => {
  const requests: string[] = [];
  const order = { log: 'log', size: 1, hash: new Uint8Array(), subtrees: [] };
  const poll: Effect = {
    kind: 'call',
    method: 'poll',
    peer: 'other',
    url: 'http://other',
    body: { question: 'vote' },
  };
  let isKept = false;
  const key = {
    sign: () => {
      requests.push('signature');
      return { note: '', signatures: [] };
    },
    voteFile: () => undefined,
    writeVoteFile: async () => {
      if (!isKept) throw new Error('read-only');
    },
  };
  const play = (input: Input): readonly Effect[] => {
    if (input.kind === 'incoming-call') {
      const reply: Effect = { kind: 'reply', exchange: input.exchange, page: 'votes' };
      return [{ ...WRITE, sidecar: 'a 1' }, reply, poll, { kind: 'sign-log', order }];
    }
    if (input.kind !== 'request') return [];
    return [WRITE, { kind: 'respond', request: input.request, response: OWN }];
  };
  const { driver, written } = driverOf(play, undefined, {
    peers: {
      call: async () => {
        requests.push('votes');
        return { answer: null };
      },
    } as unknown as NonNullable<Ports['peers']>,
    logKey: () => key,
    logFailed: () => requests.push('pause'),
  });
  const reported: unknown[] = [];
  const send = (): void => {
    void driver
      .serve({
        kind: 'incoming-call',
        method: 'poll',
        from: 'other',
        body: { question: 'question' },
      })
      .then(
        (answer) => reported.push(answer),
        () => {},
      );
  };
  send();
  await turn();
  driver.request(WEB, (response) => reported.push(response?.body));
  for (let n = 0; n < 4; n++) {
    written();
    await turn();
  }
  assert.equal([requests, reported], [['pause'], ['own']]);
  isKept = true;
  send();
  for (let n = 0; n < 4; n++) {
    await turn();
    written();
  }
  await turn();
  assert.equal(reported, ['own', 'votes']);
  assert.equal([...requests].sort(), ['pause', 'signature', 'votes']);
  await driver.close();
});

test('close waits for the commit in flight, and then turns requests away', async () => {
  const { driver, written } = driverOf(({ kind }) => (kind === 'boot' ? [WRITE] : []));
  const seen: unknown[] = [];
  const closed = driver.close().then(() => seen.push('closed'));
  await turn();
  assert.equal(seen, []);
  written();
  await closed;
  driver.request(WEB, (response) => seen.push(response));
  await turn();
  assert.equal(seen, ['closed', undefined]);
});

test('after any requests, timeouts and disconnects, none is open, and peers have every slot', () =>
  withFakeTimers((timers) =>
    assertBudgetIsRestored(
      ['client', 'abandoned', 'command', 'time passes'],
      (hold) => {
        // The core replies once the hold ends. Only a peer's request can go without a reply.
        const play = (input: Input): readonly Effect[] => {
          if (input.kind === 'tick') return due.splice(0);
          const reply = (effect: object) => (): void => {
            if (due.push(effect as Effect) === 1)
              queueMicrotask(() => driver.submit({ kind: 'tick' }));
          };
          if (input.kind === 'sync-request') {
            hold().then(reply({ kind: 'reply', exchange: input.exchange, page: 1 }), () => {});
          } else if (input.kind === 'request' || input.kind === 'command') {
            const kind = input.kind === 'request' ? 'respond' : 'result';
            const respond = reply({ kind, request: input.request, response: OWN, result: {} });
            hold().then(respond, respond);
          }
          return [];
        };
        const due: Effect[] = [];
        const [{ driver }, entries] = withEntryCount(() => driverOf(play));
        const before = entries();
        const start = {
          plain: () => driver.serve({ kind: 'sync-request', from: 'b', ask: {}, push: null }),
          client: () => new Promise((resolve) => driver.request(WEB, resolve)),
          abandoned: () => driver.request(WEB, () => {})(),
          command: () => driver.command({ kind: 'status' }),
          'time passes': timers.fire,
        };
        return {
          limit: LIMITS.peerRequests,
          refusal: /too many/,
          start: (shape) => start[shape](),
          hurry: timers.fire,
          assertIdle: () => assert.equal([entries(), timers.pending], [before, 0]),
        };
      },
      1,
    ),
  ));

test.run();
