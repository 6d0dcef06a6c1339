// Flow control for requests that start new work, so that overload delays them instead of making
// acknowledgements time out. It is a token bucket with a FIFO queue. As in TCP, confirmations set
// the pace: a prompt one adds a token, and a late one adds none. An order usually has two, so the
// work in progress can double each time that it completes. Time adds tokens too, because not all
// work ends in a confirmation. Light load never empties the bucket.
// Invariant: however late confirmations are, a token is added every `LIMITS.throttleSlowRefillMs`.
// Never here: which requests start new work (the modules).

import type { RecordKey } from '../crdt/record.ts';
import { LIMITS } from '../lib/limits.ts';
import { type Context, slot } from './context.ts';
import type { Wait } from './module.ts';
import type { Memory } from './transaction.ts';

type Node = Pick<Context, 'slots' | 'now' | 'gossip'>;

interface Ticket {
  state: 'new' | 'queued' | 'admitted';
}

const ticketOf = slot((_: Memory): Ticket => ({ state: 'new' }));

export const throttleOf = slot((node: Node) => new Throttle(node));

class Throttle {
  readonly #node: Node;
  /** By request, oldest first. */
  readonly #queue = new Map<number, Ticket>();
  #tokens: number = LIMITS.throttleBurst;
  #refilledMonoMs: number;
  /** The latest confirmation. Its headroom falls from 1 if it was instant to 0 if it was late. */
  #latest = { headroom: 1, monoMs: 0 };

  constructor(node: Node) {
    this.#node = node;
    this.#refilledMonoMs = node.now.monoMs;
  }

  /** Whether a request may start now. It takes one token, however often its handler runs. */
  tryAdmit(memory: Memory): boolean {
    if (!this.#node.gossip?.acknowledgements.isEnabled) return true;
    const ticket = ticketOf(memory);
    if (ticket.state === 'new' && this.#queue.size === 0 && this.#takeToken())
      ticket.state = 'admitted';
    return ticket.state === 'admitted';
  }

  /** Queues a request that was not admitted. Undefined if the queue is full, or took too long. */
  enqueue(request: number, memory: Memory): Wait | undefined {
    const ticket = ticketOf(memory);
    if (ticket.state === 'queued' || this.#queue.size >= LIMITS.throttleQueue) return undefined;
    ticket.state = 'queued';
    this.#queue.set(request, ticket);
    return { key: waitKey(request), ms: LIMITS.throttleWaitMs };
  }

  remove(request: number): void {
    this.#queue.delete(request);
  }

  /** Admits a queued request for each token, and returns the keys that they wait for. */
  admitQueued(): readonly RecordKey[] {
    const keys: RecordKey[] = [];
    for (const [request, ticket] of this.#queue) {
      if (!this.#takeToken()) break;
      ticket.state = 'admitted';
      this.remove(request);
      keys.push(waitKey(request));
    }
    return keys;
  }

  /** Notes how long a response was held. Without a reachable peer that is 0, so nothing slows. */
  noteRelease(heldMs: number): void {
    this.#refill();
    const headroom = Math.max(0, 1 - heldMs / LIMITS.throttleLagMs);
    this.#latest = { headroom, monoMs: this.#node.now.monoMs };
    this.#addTokens(headroom);
  }

  #takeToken(): boolean {
    this.#refill();
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }

  #refill(): void {
    const { monoMs } = this.#node.now;
    const isRecent = monoMs < this.#latest.monoMs + LIMITS.throttleMemoryMs;
    const headroom = isRecent ? this.#latest.headroom : 1;
    const intervalMs = Math.min(LIMITS.throttleRefillMs / headroom, LIMITS.throttleSlowRefillMs);
    this.#addTokens((monoMs - this.#refilledMonoMs) / intervalMs);
    this.#refilledMonoMs = monoMs;
  }

  #addTokens(count: number): void {
    this.#tokens = Math.min(this.#tokens + count, LIMITS.throttleBurst);
  }
}

function waitKey(request: number): RecordKey {
  return { kind: 'throttle', id: String(request) };
}
