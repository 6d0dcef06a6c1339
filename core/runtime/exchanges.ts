// Numbered request-response exchanges with peers that still wait for their response.
// Invariant: every exchange ends exactly once, with a response or a fault, and at most `maxOpen`
// of them are open at a time.

import { assert } from '../lib/assert.ts';

/** Why an exchange ended without a response. */
export const EXCHANGE_ERRORS = {
  busy: 'too many syncs in progress',
  timeout: 'the node timed out',
  stalled: "this node's storage is not responding",
  stopped: 'this node is stopping',
} as const;

export type ExchangeErrorReason = keyof typeof EXCHANGE_ERRORS;

/** Starts a timer, and returns a function that cancels it. */
export type StartTimer = (delayMs: number, action: () => void) => () => void;

export type Ended<T> = (outcome: T | ExchangeErrorReason) => void;

export class Exchanges<T extends object> {
  readonly #startTimer: StartTimer;
  readonly #maxOpen: number;
  readonly #open = new Map<number, { readonly ended: Ended<T>; readonly cancel: () => void }>();
  #last = 0;
  #isStopped = false;

  constructor(startTimer: StartTimer, maxOpen: number) {
    this.#startTimer = startTimer;
    this.#maxOpen = maxOpen;
  }

  get size(): number {
    return this.#open.size;
  }

  /** Opens an exchange and passes its number to `begin`, unless it has to be rejected at once. */
  open(timeoutMs: number, begin: (exchange: number) => void, ended: Ended<T>): void {
    if (this.#isStopped) ended('stopped');
    else if (this.#open.size >= this.#maxOpen) ended('busy');
    else {
      const exchange = ++this.#last;
      const cancel = this.#startTimer(timeoutMs, () => this.end(exchange, 'timeout'));
      this.#open.set(exchange, { ended, cancel });
      begin(exchange);
    }
  }

  /** Ends an exchange. A late or duplicate outcome is ignored. */
  end(exchange: number, outcome: T | ExchangeErrorReason): void {
    const open = this.#open.get(exchange);
    if (open === undefined) return;
    this.#open.delete(exchange);
    open.cancel();
    open.ended(outcome);
  }

  /** Ends all open exchanges and rejects new ones. */
  stop(): void {
    this.#isStopped = true;
    for (const exchange of this.#open.keys()) this.end(exchange, 'stopped');
    assert(this.size === 0, 'a stop must end every exchange');
  }
}
