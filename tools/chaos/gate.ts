// Where the clients wait while the nodes are examined.
// Invariant: once `close` has settled, no request is in flight until `open`.

import type { RetryReason, SessionHooks, SignedRequest } from '../rig/session.ts';

/** Thrown at the gate when the test is over. */
export class Ended extends Error {}

export interface Retries {
  readonly count: number;
  /** The time, URL and response of the first. */
  readonly first: string;
}

const KEPT_REQUESTS = 64;

export class Gate implements SessionHooks {
  #isOpen = true;
  #hasEnded = false;
  #inside = 0;
  #waiting: (() => void)[] = [];
  #onIdle: (() => void)[] = [];
  #accepted: SignedRequest[] = [];
  #retries = new Map<RetryReason, Retries>();
  /** The longest wait for a response so far, in ms. */
  slowestMs = 0;
  readonly isCluster: boolean;

  constructor({ isCluster = false }: { readonly isCluster?: boolean } = {}) {
    this.isCluster = isCluster;
  }

  async enter(): Promise<void> {
    while (!this.#isOpen && !this.#hasEnded) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    if (this.#hasEnded) throw new Ended('the test is over');
    this.#inside++;
  }

  leave(): void {
    this.#inside--;
    if (this.#inside === 0) for (const resolve of this.#onIdle.splice(0)) resolve();
  }

  accepted(request: SignedRequest): void {
    this.#accepted.push(request);
    if (this.#accepted.length > KEPT_REQUESTS) this.#accepted.shift();
  }

  responded(tookMs: number): void {
    this.slowestMs = Math.max(this.slowestMs, tookMs);
  }

  retried(reason: RetryReason, detail: string): void {
    const known = this.#retries.get(reason);
    const first = known?.first ?? `${new Date().toISOString()} ${detail}`;
    this.#retries.set(reason, { count: (known?.count ?? 0) + 1, first });
  }

  /** The requests that were retried since the last call. */
  takeRetries(): ReadonlyMap<RetryReason, Retries> {
    const retries = this.#retries;
    this.#retries = new Map();
    return retries;
  }

  /** The last requests that were accepted, oldest first. */
  get lastAccepted(): readonly SignedRequest[] {
    return this.#accepted;
  }

  /** Blocks new requests, and resolves once those in flight have finished. */
  close(): Promise<void> {
    this.#isOpen = false;
    if (this.#inside === 0) return Promise.resolve();
    return new Promise((resolve) => this.#onIdle.push(resolve));
  }

  open(): void {
    this.#isOpen = true;
    this.#release();
  }

  /** Current and future waiters get an Ended. */
  end(): void {
    this.#hasEnded = true;
    this.#release();
  }

  #release(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
