// A worker thread that runs no code, for tests of the queue in front of it.

import { EventEmitter } from 'node:events';
import threads from 'node:worker_threads';
import { withStub } from './builtin-stub.ts';

/** Calls `create`, whose worker replies to each message in turn with the result of `reply`. */
export async function withFakeWorker<T>(
  reply: (message: readonly unknown[]) => Promise<unknown>,
  create: () => T | Promise<T>,
  greeting?: object,
): Promise<T> {
  class FakeWorker extends EventEmitter {
    #last: Promise<unknown> = Promise.resolve().then(
      () => greeting && this.emit('message', greeting),
    );

    postMessage(message: readonly unknown[]): void {
      this.#last = this.#last.then(async () => this.emit('message', await reply(message)));
    }
  }
  let created: T | undefined;
  await withStub(threads, 'Worker', FakeWorker as unknown as typeof threads.Worker, async () => {
    created = await create();
  });
  return created as T;
}
