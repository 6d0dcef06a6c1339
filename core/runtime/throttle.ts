// Flow control for requests that start new work, so that overload delays them instead of making
// acknowledgements time out. It is a token bucket with a queue in which the owners of the requests
// take turns. As in TCP, confirmations set the pace: a prompt one adds half a token, and a late one
// none. An order usually has four, so the work in progress can double each time that it completes.
// Time adds tokens too, because not all work ends in a confirmation. Light load never empties the
// bucket.
// Invariant: however late confirmations are, a token is added every `LIMITS.throttleSlowRefillMs`.
// Never here: which requests start new work (the modules).

import type { RecordKey } from '../crdt/record.ts';
import { assert } from '../lib/assert.ts';
import { LIMITS } from '../lib/limits.ts';
import { type Context, slot } from './context.ts';
import { FairQueue } from './fair-queue.ts';
import type { Wait } from './module.ts';
import type { Memory, Transaction } from './transaction.ts';

type Node = Pick<Context, 'slots' | 'now' | 'gossip'>;

interface Ticket {
  state: 'new' | 'queued' | 'admitted';
}

/** What the throttle knows about a request that has to wait. */
export interface Work {
  /** Who takes a turn with it, such as an account. */
  readonly owner: string;
  /** The rate limit counters that it will add to. */
  readonly counters: readonly string[];
}

interface Queued extends Work {
  readonly request: number;
  readonly ticket: Ticket;
}

const ticketOf = slot((_: Memory): Ticket => ({ state: 'new' }));

export const throttleOf = slot((node: Node) => new Throttle(node));

/** Queues a request that `tryAdmit` did not admit, or says why it cannot wait. */
export function queueWork(
  tx: Pick<Transaction, 'memory' | 'mark'> & { readonly node: Node },
  request: number,
  work: Work,
): Wait | string {
  if (tx.node.gossip?.acknowledgements.rejectsWrites) {
    return 'no other node is reachable to confirm this request';
  }
  const wait = throttleOf(tx.node).enqueue(request, tx.memory, work);
  if (wait === undefined) return 'too many new orders are waiting';
  tx.mark('a new order was queued');
  return wait;
}

export class Throttle {
  readonly #node: Node;
  readonly #queue = new FairQueue<Queued>();
  readonly #byRequest = new Map<number, Queued>();
  /** By counter, how many queued requests will add to it. */
  readonly #pending = new Map<string, number>();
  /** The requests that lost their place in the queue, and have yet to be woken. */
  readonly #evicted: number[] = [];
  #tokens: number = LIMITS.throttleBurst;
  #refilledMonoMs: number;
  /** The latest confirmation. Its headroom falls from 1 if it was instant to 0 if it was late. */
  #latest = { headroom: 1, monoMs: 0 };

  constructor(node: Node) {
    this.#node = node;
    this.#refilledMonoMs = node.now.monoMs;
  }

  /** How many requests are queued. */
  get size(): number {
    return this.#byRequest.size;
  }

  /** Whether a request may start now. It takes one token, however often its handler runs. */
  tryAdmit(memory: Memory): boolean {
    const { gossip } = this.#node;
    // The node may have stopped while the request was queued, and no peer would get its writes.
    if (gossip?.membership.isStopped) return false;
    // The client would never learn of its work, and each retry would count against its rate limits.
    if (gossip?.acknowledgements.rejectsWrites) return false;
    if (!gossip?.acknowledgements.isEnabled) return true;
    const ticket = ticketOf(memory);
    if (ticket.state === 'new' && this.#byRequest.size === 0 && this.#takeToken())
      ticket.state = 'admitted';
    return ticket.state === 'admitted';
  }

  /** How many queued requests will add to a counter first. Only a new request has any ahead of it. */
  pendingBefore(memory: Memory, counter: string): number {
    const count = this.#pending.get(counter) ?? 0;
    return count > 0 && ticketOf(memory).state === 'new' ? count : 0;
  }

  /** Queues a request that was not admitted. Undefined if it has no place, or has waited too long. */
  enqueue(request: number, memory: Memory, { owner, counters }: Work): Wait | undefined {
    const ticket = ticketOf(memory);
    if (ticket.state === 'queued' || !this.#makeRoomFor(owner)) return undefined;
    assert(!this.#byRequest.has(request), 'a request must have only one place in the queue');
    assert(this.size < LIMITS.throttleQueue, 'the throttle queue must stay within its limit');
    ticket.state = 'queued';
    const queued = { request, ticket, owner, counters };
    this.#queue.push(owner, queued);
    this.#byRequest.set(request, queued);
    this.#count(queued, 1);
    return { key: waitKey(request), ms: LIMITS.throttleWaitMs };
  }

  remove(request: number): void {
    const queued = this.#byRequest.get(request);
    if (queued === undefined) return;
    this.#queue.remove(queued.owner, queued);
    this.#forget(queued);
  }

  /** Takes a request out of the queue without a token, and wakes it so that it is refused. */
  evict(request: number): void {
    if (this.#byRequest.has(request)) this.#evicted.push(request);
    this.remove(request);
  }

  /** Admits a queued request for each token. Returns the wait keys of all that have left the queue. */
  admitQueued(): readonly RecordKey[] {
    const keys = this.#evicted.splice(0).map(waitKey);
    while (this.#byRequest.size > 0 && this.#takeToken()) {
      const queued = this.#queue.shift();
      assert(queued?.ticket.state === 'queued', 'a request must be queued when its turn comes');
      queued.ticket.state = 'admitted';
      this.#forget(queued);
      keys.push(waitKey(queued.request));
    }
    return keys;
  }

  /** Notes how long a response was held. Without a reachable peer that is 0, so nothing slows. */
  noteRelease(heldMs: number): void {
    this.#refill();
    const headroom = Math.max(0, 1 - heldMs / LIMITS.throttleLagMs);
    this.#latest = { headroom, monoMs: this.#node.now.monoMs };
    this.#addTokens(headroom / 2);
  }

  /** A full queue evicts from its busiest owner, so that one owner cannot shut the others out. */
  #makeRoomFor(owner: string): boolean {
    if (this.#byRequest.size < LIMITS.throttleQueue) return true;
    const surplus = this.#queue.surplusFor(owner);
    if (surplus === undefined) return false;
    this.evict(surplus.request);
    return true;
  }

  #forget(queued: Queued): void {
    this.#byRequest.delete(queued.request);
    this.#count(queued, -1);
    assert(this.#queue.isEmpty === (this.size === 0), 'the queue must match its index by request');
    assert(this.size > 0 || this.#pending.size === 0, 'an empty queue must add to no counter');
  }

  #count({ counters }: Work, change: 1 | -1): void {
    for (const counter of counters) {
      const count = (this.#pending.get(counter) ?? 0) + change;
      assert(count >= 0, 'a request must leave only the counters that it has entered');
      if (count === 0) this.#pending.delete(counter);
      else this.#pending.set(counter, count);
    }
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
