// The store for database servers, on fake connections: what runs concurrently, what must wait, and
// what happens when a connection breaks. No server is needed.

import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { assertBudgetIsRestored } from '../../testing/budget.ts';
import { withFakeTimers } from '../../testing/fake-timers.ts';
import { MAX_WAITING, type Store, StoreError } from '../store.ts';
import { batchOf, rejects, sampleRecord } from '../testing/samples.contract.ts';
import { openServerStore } from './server-store.ts';
import { ConnectionLost, type OnLost, type Session } from './session.ts';

/** A call from the store to a connection, for the test to answer. */
interface PendingCall {
  readonly what: string;
  readonly session: number;
  answer(): void;
  fail(error: StoreError): void;
}

class Server {
  readonly calls: PendingCall[] = [];
  readonly lost: OnLost[] = [];
  readonly destroyed: number[] = [];
  readonly ended: number[] = [];
  refusesReaders = false;

  open(maxConnections: number): Promise<Store> {
    const openWriter = async (onLost: OnLost): Promise<Session> => this.#session(onLost);
    const openReader = async (onLost: OnLost): Promise<Session> => {
      if (this.refusesReaders) throw new StoreError('failed', 'too many connections');
      return this.#session(onLost);
    };
    return openServerStore(SCHEMA, { openWriter, openReader }, maxConnections);
  }

  /** The pending calls, once everything that can start has started. */
  async waiting(): Promise<string[]> {
    for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => setImmediate(resolve));
    return this.calls.map(({ what, session }) => `${what}@${session}`);
  }

  async answerAll(): Promise<void> {
    for (const { answer } of this.calls.splice(0)) answer();
    await this.waiting();
  }

  #session(onLost: OnLost): Session {
    const session = this.lost.push(onLost) - 1;
    const enqueue = <T>(what: string, found: T): Promise<T> =>
      new Promise((resolve, reject) => {
        const answer = (): void => resolve(found);
        this.calls.push({ what, session, answer, fail: reject });
      });
    return {
      commit: ({ rows }) => enqueue(`commit ${rows.map(([, id]) => id).join()}`, undefined),
      load: ([key]) => enqueue(`load ${key?.id}`, []),
      select: ({ kind }) => enqueue(`select ${kind}`, []),
      after: (origin) => enqueue(`after ${origin}`, []),
      meta: () => enqueue('meta', []),
      query: (sql) => enqueue(sql, []),
      freeze: () => enqueue('freeze', undefined),
      kindAfter: () => enqueue('kindAfter', undefined),
      check: () => enqueue('check', undefined),
      end: async () => void this.ended.push(session),
      destroy: () => void this.destroyed.push(session),
    };
  }
}

const commit = (store: Store, id: string): Promise<void> =>
  store.commit(batchOf([sampleRecord('order', id, 1)]));
const load = (store: Store, id: string): Promise<unknown> => store.load([{ kind: 'order', id }]);

test('after a failed commit, no queued operation runs and every connection is closed', async () => {
  const server = new Server();
  const store = await server.open(2);
  const first = commit(store, 'a');
  const second = commit(store, 'b');
  const read = load(store, 'a');
  const outcomes = [rejects(first, 'failed'), rejects(second, 'stopped'), rejects(read, 'stopped')];
  assert.equal(await server.waiting(), ['commit a@0']);
  server.calls.splice(0)[0]!.fail(new StoreError('failed', 'disk full'));
  await Promise.all(outcomes);
  assert.equal(await server.waiting(), []);
  assert.equal(server.destroyed, [0]);
  await rejects(store.check(), 'stopped');
  await store.close();
  await rejects(store.check(), 'closed');
});

test('when the write connection breaks, running, queued and later operations fail', async () => {
  const server = new Server();
  const store = await server.open(2);
  const reads = [load(store, 'a'), load(store, 'b')];
  assert.equal(await server.waiting(), ['load a@0', 'load b@1']);
  const waiting = commit(store, 'c');
  const outcomes = [...reads, waiting].map((promise) => rejects(promise, 'failed'));
  server.lost[0]!(new ConnectionLost('terminated'));
  await Promise.all(outcomes);
  await rejects(commit(store, 'd'), 'failed');
  assert.equal(await server.waiting(), ['load a@0', 'load b@1']);
  assert.equal(server.destroyed, [0, 1]);
  await store.close();
});

test('a broken read connection is replaced transparently', async () => {
  const server = new Server();
  const store = await server.open(2);
  const reads = [load(store, 'a'), load(store, 'b')];
  assert.equal(await server.waiting(), ['load a@0', 'load b@1']);
  const write = commit(store, 'c');
  server.lost[1]!(new ConnectionLost('idle for too long'));
  assert.equal(await server.waiting(), ['load a@0', 'load b@1', 'load b@2']);
  assert.equal(server.destroyed, [1]);
  server.calls.splice(1, 1)[0]!.fail(new ConnectionLost('idle for too long'));
  await server.answerAll();
  assert.equal(await server.waiting(), ['commit c@0'], 'the commit waited for the repeated read');
  await server.answerAll();
  await Promise.all([...reads, write]);

  const idle = [load(store, 'd'), load(store, 'e')];
  await server.waiting();
  await server.answerAll();
  await Promise.all(idle);
  server.lost[2]!(new ConnectionLost('idle for too long'));
  const last = commit(store, 'f');
  await server.waiting();
  await server.answerAll();
  await last;
  await store.close();
  assert.equal(server.ended, [0]);
});

test('an idle connection is kept alive however busy the others are', async () => {
  mock.timers.enable({ apis: ['setInterval'] });
  try {
    const server = new Server();
    const store = await server.open(2);
    const reads = [load(store, 'a'), load(store, 'b')];
    await server.waiting();
    await server.answerAll();
    await Promise.all(reads);
    const write = commit(store, 'c');
    assert.equal(await server.waiting(), ['commit c@0']);
    mock.timers.tick(15_000);
    assert.equal(await server.waiting(), ['commit c@0', 'check@1']);
    await server.answerAll();
    await write;
    await store.close();
  } finally {
    mock.timers.reset();
  }
});

test('a read that breaks two connections fails without affecting others', async () => {
  const server = new Server();
  const store = await server.open(2);
  const long = load(store, 'a');
  const outcome = rejects(load(store, 'b'), 'failed');
  for (const broken of [1, 2]) {
    assert.equal(await server.waiting(), ['load a@0', `load b@${broken}`]);
    server.calls.splice(1)[0]!.fail(new ConnectionLost('terminated'));
  }
  await outcome;
  await server.answerAll();
  await long;
  await store.close();
});

test('a commit whose connection breaks is reported as failed, however that is first detected', async () => {
  const server = new Server();
  const store = await server.open(1);
  const outcome = rejects(commit(store, 'a'), 'failed');
  await server.waiting();
  server.calls.splice(0)[0]!.fail(new ConnectionLost('terminated'));
  await outcome;
  await rejects(load(store, 'a'), 'failed');
  await store.close();
});

test('a failed read does not stop other operations', async () => {
  const server = new Server();
  const store = await server.open(1);
  const outcome = rejects(load(store, 'a'), 'failed');
  await server.waiting();
  server.calls.splice(0)[0]!.fail(new StoreError('failed', 'too slow'));
  await outcome;
  const second = commit(store, 'b');
  await server.waiting();
  await server.answerAll();
  await second;
  await store.close();
});

test('opening fails if the connection breaks before the store takes it over', async () => {
  const openWriter = async (onLost: OnLost): Promise<Session> => {
    const session = { destroy: () => {} } as Session;
    onLost(new ConnectionLost('terminated'));
    return session;
  };
  const connector = { openWriter, openReader: openWriter };
  await rejects(openServerStore(SCHEMA, connector, 1), 'failed');
});

test('reads between two commits run concurrently; commits run alone, in order', async () => {
  const server = new Server();
  const store = await server.open(3);
  const pending = [
    commit(store, 'a'),
    load(store, 'a'),
    store.meta(),
    commit(store, 'b'),
    commit(store, 'c'),
    load(store, 'c'),
  ];
  assert.equal(await server.waiting(), ['commit a@0']);
  await server.answerAll();
  assert.equal(await server.waiting(), ['load a@0', 'meta@1']);
  server.calls.splice(0, 1)[0]!.answer();
  assert.equal(await server.waiting(), ['meta@1'], 'a commit waits for every read before it');
  await server.answerAll();
  assert.equal(await server.waiting(), ['commit b@0']);
  await server.answerAll();
  assert.equal(await server.waiting(), ['commit c@0']);
  await server.answerAll();
  assert.equal(await server.waiting(), ['load c@0']);
  await server.answerAll();
  await Promise.all(pending);
  await store.close();
});

test('the pool stays within its limit, and stops growing when the server has no connections left', async () => {
  const server = new Server();
  const store = await server.open(2);
  const reads = ['a', 'b', 'c'].map((id) => load(store, id));
  assert.equal(await server.waiting(), ['load a@0', 'load b@1']);
  await server.answerAll();
  await server.answerAll();
  await Promise.all(reads);
  await store.close();
  assert.equal(server.ended.sort(), [0, 1]);

  const full = new Server();
  full.refusesReaders = true;
  const other = await full.open(9);
  const both = ['a', 'b'].map((id) => load(other, id));
  assert.equal(await full.waiting(), ['load a@0']);
  await full.answerAll();
  assert.equal(await full.waiting(), ['load b@0']);
  await full.answerAll();
  await Promise.all(both);
  await other.close();
});

test('closing waits for earlier operations', async () => {
  const server = new Server();
  const store = await server.open(1);
  const pending = [commit(store, 'a'), load(store, 'a')];
  let isClosed = false;
  const closing = store.close().then(() => {
    isClosed = true;
  });
  await server.waiting();
  await server.answerAll();
  assert.not(isClosed);
  assert.equal(server.ended, []);
  await server.answerAll();
  await Promise.all([...pending, closing]);
  assert.equal(server.ended, [0]);
});

test('requests beyond the queue limit are rejected, and the rest are served', async () => {
  const server = new Server();
  const store = await server.open(1);
  const pending = Array.from({ length: MAX_WAITING + 104 }, () =>
    store.check().catch((e: StoreError) => e),
  );
  let answered = 0;
  while (answered < MAX_WAITING) {
    await new Promise((resolve) => setImmediate(resolve));
    answered += server.calls.length;
    for (const { answer } of server.calls.splice(0)) answer();
  }
  const refused = (await Promise.all(pending)).filter((answer) => answer !== undefined);
  assert.is(refused.length, 104);
  assert.ok(refused.every((answer) => answer?.fault === 'overloaded'));
  await store.close();
});

test('after any requests and broken readers, the whole pool is in use again, and no more', async () => {
  const shapes = [
    'commit',
    'breaks a reader',
    'reader lost',
    'next reader lost',
    'heartbeat',
  ] as const;
  await withFakeTimers((timers) =>
    assertBudgetIsRestored(shapes, async (hold) => {
      const live = new Map<Session, OnLost>();
      let losesNext = false;
      const connect = async (isWriter: boolean, onLost: OnLost): Promise<Session> => {
        const end = (): void => void live.delete(session);
        const session = {
          // A failed commit would stop the store permanently.
          commit: () => hold().catch(() => {}),
          check: hold,
          load: async () => {
            await hold();
            if (!isWriter) throw new ConnectionLost('terminated');
            return [];
          },
          end: async () => end(),
          destroy: end,
        } as unknown as Session;
        live.set(session, onLost);
        if (losesNext) onLost(new ConnectionLost('terminated'));
        losesNext = false;
        return session;
      };
      const connector = {
        openWriter: connect.bind(null, true),
        openReader: connect.bind(null, false),
      };
      const store = await openServerStore(SCHEMA, connector, 3);
      const start = {
        plain: () => store.check(),
        commit: () => commit(store, 'a'),
        'breaks a reader': () => load(store, 'a'),
        'reader lost': () => [...live.values()][1]?.(new ConnectionLost('terminated')),
        'next reader lost': () => (losesNext = true),
        heartbeat: () => timers.fire(15_000),
      };
      return {
        limit: 3,
        start: (shape) => start[shape](),
        close: async () => {
          await store.close();
          assert.is(live.size, 0, 'every connection must be closed');
          assert.is(timers.pending, 0, 'no timer may be left');
        },
      };
    }),
  );
});

test.run();
