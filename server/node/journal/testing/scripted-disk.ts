// Lets a test fail or hold up the file calls of this process, and wait for those in the background.

import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  applyCall,
  callsThrough,
  type FileCalls,
  LOCAL_CALLS,
} from '../../../../io/files/file-calls.ts';

const REAL = { ...LOCAL_CALLS };

export class ScriptedDisk {
  /** Each runs before every call of its name, which it may fail or delay. */
  before: { [name in keyof FileCalls]?: () => unknown } = {};
  readonly #running = new Set<Promise<unknown>>();

  constructor() {
    const calls = callsThrough(async (call) => {
      await this.before[call[0]]?.();
      if (call[0].endsWith('sync')) return undefined;
      const result = applyCall(REAL, call);
      this.#running.add(result);
      return result.finally(() => this.#running.delete(result));
    });
    Object.assign(LOCAL_CALLS, calls);
  }

  /** Holds up these calls until the returned function is called. */
  hang(name: keyof FileCalls): () => void {
    let release!: () => void;
    const released = new Promise<void>((resolve) => (release = resolve));
    this.before[name] = () => released;
    return release;
  }

  /** Resolves once all work has ended, or waits for something other than the real disk. */
  async idle(): Promise<void> {
    for (await nextTurn(); this.#running.size > 0; await nextTurn())
      await Promise.allSettled(this.#running);
  }

  detach(): void {
    Object.assign(LOCAL_CALLS, REAL);
  }
}
