import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type EventLoop, LagMonitor, processSampler } from './process-sampler.ts';

class FakeLoop implements EventLoop {
  ticks = 0;
  #nowMs = 0;
  #idleMs = 0;
  readonly #timers = new Set<{ dueMs: number; action: () => void }>();

  readonly nowMs = (): number => this.#nowMs;
  readonly idleMs = (): number => this.#idleMs;

  startTimer(delayMs: number, action: () => void): () => void {
    const timer = { dueMs: this.#nowMs + delayMs, action };
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  }

  block(ms: number): void {
    this.#nowMs += ms;
  }

  idle(ms: number): void {
    for (let i = 0; i < ms; i++) {
      for (const timer of this.#timers) {
        if (timer.dueMs > this.#nowMs) continue;
        this.#timers.delete(timer);
        this.ticks++;
        timer.action();
      }
      this.#nowMs++;
      this.#idleMs++;
    }
  }
}

test('an idle process wakes once a second, also after a request', () => {
  const loop = new FakeLoop();
  new LagMonitor(loop).onRequest();
  loop.idle(500);
  loop.ticks = 0;
  loop.idle(60_000);
  assert.is(loop.ticks, 60);
});

test('a short stall after a request is reported once, and later requests do not hide it', () => {
  const loop = new FakeLoop();
  const lag = new LagMonitor(loop);
  lag.onRequest();
  loop.idle(50);
  loop.block(200);
  lag.onRequest();
  loop.idle(5_000);
  assert.is(lag.takeLongestMs(), 190);
  assert.is(lag.takeLongestMs(), 0);
});

test('background work is sampled quickly without any request', () => {
  const loop = new FakeLoop();
  const lag = new LagMonitor(loop);
  for (let i = 0; i < 15; i++) {
    loop.block(99);
    loop.idle(1);
  }
  lag.takeLongestMs();
  loop.block(199);
  assert.is(lag.takeLongestMs(), 180);
});

test('a long stall of an idle process is reported', () => {
  const loop = new FakeLoop();
  const lag = new LagMonitor(loop);
  loop.block(5_000);
  loop.idle(1);
  assert.is(lag.takeLongestMs(), 4_000);
});

test('the sampler sees a stall in the handler of a real request', async () => {
  const sample = processSampler();
  const server = createServer((_, response) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    response
      .setHeader('connection', 'close')
      .end(String(sample().akamu_event_loop_lag_max_seconds));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    assert.ok(Number(await response.text()) > 0.07);
    assert.ok(sample().process_resident_memory_bytes > 1e6);
  } finally {
    server.close();
  }
});

test.run();
