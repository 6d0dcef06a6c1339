// The worker thread that seals and opens messages, one task at a time and in order. Compressing a
// delta takes a millisecond or two, and ACME requests should not wait for that. Content crosses
// threads as JSON text, which is cheaper for the main thread than a structured clone and is already
// the wire format.

import { parentPort, workerData } from 'node:worker_threads';
import { ChannelRefusal } from '../../../core/channel/refusal.ts';
import type { SealedHeader } from '../../../core/channel/sessions.ts';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import type { NodeKeys } from '../identity/node-keys.ts';
import type { ChannelLimits } from './channel.ts';
import { type JsonText, packText, unpackText } from './content.ts';
import { SealedMessages } from './sealed-messages.ts';

export interface WorkerStart {
  readonly keys: NodeKeys;
  readonly limits: ChannelLimits;
  /** A shared flag, set to 1 once the main thread no longer waits for results. */
  readonly closed: Int32Array;
}

export type Task =
  | readonly ['members', readonly NodeDescriptor[]]
  | readonly ['keys', NodeKeys]
  | readonly ['seal', SealedHeader, JsonText, readonly Uint8Array[]]
  | readonly ['open', string, Uint8Array]
  | readonly ['pack', JsonText]
  | readonly ['unpack', Uint8Array]
  /** Only wakes the thread so that it sees the `closed` flag. */
  | readonly ['close'];

/** One per task, in order: its value, or why it was rejected or failed. */
export type TaskResult =
  | { readonly value: unknown }
  | Pick<ChannelRefusal, 'refusal' | 'detail'>
  | { readonly failure: string };

function main(port: NonNullable<typeof parentPort>): void {
  const { keys, limits, closed } = workerData as WorkerStart;
  const messages = new SealedMessages(keys, limits);
  port.on('message', (task: Task) => {
    if (Atomics.load(closed, 0) === 1) {
      port.close();
      return;
    }
    const outcome = attempt(() => perform(messages, limits, task));
    const value = 'value' in outcome ? outcome.value : undefined;
    const ownsBuffer = value instanceof Uint8Array && value.byteLength === value.buffer.byteLength;
    port.postMessage(outcome, ownsBuffer ? [value.buffer as ArrayBuffer] : []);
  });
}

function perform(messages: SealedMessages, limits: ChannelLimits, task: Task): unknown {
  switch (task[0]) {
    case 'members':
      return messages.members(task[1]);
    case 'keys':
      return messages.renew(task[1]);
    case 'seal':
      return messages.seal(task[1], task[2], task[3]);
    case 'open':
      return messages.open(task[1], task[2]);
    case 'pack':
      return packText(task[1]);
    case 'unpack':
      return unpackText(task[1], limits.inflatedBytes);
    case 'close':
      return undefined;
  }
}

function attempt(work: () => unknown): TaskResult {
  try {
    return { value: work() };
  } catch (error) {
    if (error instanceof ChannelRefusal) {
      return { refusal: error.refusal, detail: error.detail };
    }
    return { failure: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}

if (parentPort !== null) main(parentPort);
