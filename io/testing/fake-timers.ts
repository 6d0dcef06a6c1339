// Timers that fire only when a test says so, and that it can count.

import { AsyncLocalStorage } from 'node:async_hooks';

export interface FakeTimers {
  /** How many have neither fired nor been cleared. */
  readonly pending: number;
  /** Fires each pending timer once. With `maxDelayMs`, only those with at most that delay. */
  fire(maxDelayMs?: number): void;
}

/** Other tests may have left work behind in this process, so only the timers of `body` are fake. */
export async function withFakeTimers(body: (timers: FakeTimers) => Promise<void>): Promise<void> {
  const real = { setTimeout, setInterval, clearTimeout, clearInterval };
  const isInBody = new AsyncLocalStorage<true>();
  const pending = new Map<unknown, (maxDelayMs: number) => void>();
  const starter =
    (name: 'setTimeout' | 'setInterval') =>
    (action: (...values: unknown[]) => void, delayMs: number, ...values: unknown[]): unknown => {
      if (!isInBody.getStore()) return real[name](action, delayMs, ...values);
      const timer = { unref: (): unknown => timer };
      pending.set(timer, (maxDelayMs) => {
        if (delayMs > maxDelayMs) return;
        if (name === 'setTimeout') pending.delete(timer);
        action(...values);
      });
      return timer;
    };
  const clear = (timer: NodeJS.Timeout): unknown =>
    pending.delete(timer) || real.clearTimeout(timer);
  Object.assign(globalThis, {
    setTimeout: starter('setTimeout'),
    setInterval: starter('setInterval'),
    clearTimeout: clear,
    clearInterval: clear,
  });
  try {
    await isInBody.run(true, body, {
      get pending() {
        return pending.size;
      },
      fire(maxDelayMs = Number.POSITIVE_INFINITY) {
        for (const timer of [...pending.keys()]) pending.get(timer)?.(maxDelayMs);
      },
    });
  } finally {
    Object.assign(globalThis, real);
    isInBody.disable();
  }
}
