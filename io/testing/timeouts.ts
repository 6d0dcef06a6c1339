// Lets a test decide when a timeout expires, so that it can neither expire early on a busy machine
// nor keep the test waiting. Only the global setTimeout is replaced; Node's own timers are not.

import { setTimeout as sleep } from 'node:timers/promises';

/** Shorter timers are pauses, and run as usual. */
const MIN_HELD_MS = 1_000;
/** A held timeout does expire in the end, so that a broken test fails instead of hanging. */
const LIMIT_MS = 60_000;

/** Expires one timeout now. Throws if it has been cleared or restarted since it was found. */
export type Expire = () => void;
/** Waits for a pending timeout whose delay is in this range, bounds included. */
export type FindTimeout = (minMs: number, maxMs?: number) => Promise<Expire>;

/** While `run` runs, timeouts of a second or more expire only when it says so. */
export async function withHeldTimeouts<T>(run: (find: FindTimeout) => Promise<T>): Promise<T> {
  const real = { setTimeout, clearTimeout };
  const held = new Map<unknown, { readonly delayMs: number; readonly expire: Expire }>();
  const clear = (timer: NodeJS.Timeout): void => {
    held.delete(timer);
    real.clearTimeout(timer);
  };
  const hold = (callback: (...args: unknown[]) => void, delayMs = 0, ...args: unknown[]) => {
    if (delayMs < MIN_HELD_MS) return real.setTimeout(callback, delayMs, ...args);
    const fire = (): void => {
      held.delete(timer);
      callback(...args);
    };
    const timer = real.setTimeout(fire, Math.max(delayMs, LIMIT_MS));
    const refresh = timer.refresh.bind(timer);
    timer.refresh = () => {
      held.delete(timer);
      return refresh();
    };
    const expire = (): void => {
      if (!held.has(timer)) throw new Error(`the ${delayMs} ms timeout is no longer pending`);
      real.clearTimeout(timer);
      fire();
    };
    held.set(timer, { delayMs, expire });
    return timer;
  };
  const find: FindTimeout = async (minMs, maxMs = minMs) => {
    for (const endMs = performance.now() + LIMIT_MS; performance.now() < endMs; await sleep(5)) {
      const found = [...held.values()].find(({ delayMs }) => delayMs >= minMs && delayMs <= maxMs);
      if (found !== undefined) return found.expire;
    }
    throw new Error(`no timeout of ${minMs} to ${maxMs} ms was set`);
  };
  Object.assign(globalThis, { setTimeout: hold, clearTimeout: clear });
  try {
    return await run(find);
  } finally {
    Object.assign(globalThis, real);
  }
}
