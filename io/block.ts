// A pause for synchronous code that has to poll.

const NEVER_CHANGES = new Int32Array(new SharedArrayBuffer(4));

/** Blocks the thread, and so its event loop. */
export function block(ms: number): void {
  Atomics.wait(NEVER_CHANGES, 0, 0, ms);
}
