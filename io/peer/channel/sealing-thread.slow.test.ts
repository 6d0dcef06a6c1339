import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { makeNodeKeys } from '../identity/node-keys.ts';
import { MAX_WAITING, SealingThread } from './sealing-thread.ts';

const LIMITS = { skewToleranceMs: 1, maxAgeMs: 1, sealedBytes: 9_999, inflatedBytes: 9_999 };
const KEYS = makeNodeKeys('http://node.test', Date.UTC(2026, 0, 1));

test('when the thread dies, queued and later tasks fail', async () => {
  const keys = { ...KEYS, signing: new Uint8Array(3) };
  const deaths: Error[] = [];
  const thread = new SealingThread({ keys, limits: LIMITS }, (error) => {
    deaths.push(error);
  });
  const outcomes = await Promise.all([outcomeOf(thread.run(['pack', '1'])), dying(thread)]);
  for (const outcome of outcomes)
    assert.match(outcome, /cannot be used: its worker thread crashed/);
  await thread.close();
  assert.is(deaths.length, 1, 'and so is its owner, once');
});

test('closing the thread is not reported as a crash', async () => {
  const deaths: Error[] = [];
  const parts = { keys: KEYS, limits: LIMITS };
  const thread = new SealingThread(parts, (error) => deaths.push(error));
  await thread.close();
  assert.equal(deaths, []);
});

test('a thread that is closed while it works fails the tasks that are still queued', async () => {
  const text = JSON.stringify(Array.from({ length: 20_000 }, (_, at) => `${at} of many`));
  for (let i = 0; i < 4; i++) {
    const thread = new SealingThread({ keys: KEYS, limits: LIMITS });
    assert.is(await outcomeOf(thread.run(['pack', text])), 'done');
    const outcomes = Array.from({ length: 200 }, () => outcomeOf(thread.run(['pack', text])));
    await thread.close();
    assert.match((await Promise.all(outcomes)).at(-1)!, /it was closed/);
  }
});

test('once the thread is marked as closed, the worker exits without running its queue', async () => {
  const closed = new Int32Array(new SharedArrayBuffer(4)).fill(1);
  const workerData = { keys: KEYS, limits: LIMITS, closed };
  const worker = new Worker(new URL('./sealing-worker.ts', import.meta.url), { workerData });
  const results: unknown[] = [];
  worker.on('message', (result) => {
    results.push(result);
    void worker.terminate();
  });
  worker.postMessage(['pack', '1']);
  await once(worker, 'exit');
  assert.equal(results, []);
});

test("the thread's queue is bounded, and excess tasks are rejected", async () => {
  const thread = new SealingThread({ keys: KEYS, limits: LIMITS });
  const tasks = Array.from({ length: MAX_WAITING + 5 }, () => outcomeOf(thread.run(['pack', '1'])));
  const outcomes = await Promise.all(tasks);
  assert.is(outcomes.filter((outcome) => outcome === 'done').length, MAX_WAITING);
  assert.match(outcomes.at(-1)!, /too many concurrent messages/);
  assert.is(await outcomeOf(thread.run(['pack', '1'])), 'done', 'and then there is room again');
  await thread.close();
});

test('a failed task is reported to its caller, and the next one runs', async () => {
  const thread = new SealingThread({ keys: KEYS, limits: LIMITS });
  const [first, second] = [thread.run(['pack', undefined as never]), thread.run(['pack', '1'])].map(
    outcomeOf,
  );
  assert.match(await first!, /the gossip channel failed: TypeError/);
  assert.is(await second, 'done');
  await thread.close();
});

async function dying(thread: SealingThread): Promise<string> {
  await outcomeOf(thread.run(['pack', '1']));
  return outcomeOf(thread.run(['pack', '1']));
}

function outcomeOf(task: Promise<unknown>): Promise<string> {
  return task.then(
    () => 'done',
    (error: Error) => error.message,
  );
}

test.run();
