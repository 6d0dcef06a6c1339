// Notices storage that hangs instead of failing. The oldest pending operation has a deadline, and
// storage without commits is probed with a write, because reads can be served from a cache.
// Time is counted in calls of `check`, so a process that was suspended does not blame its disk.
// Invariant: a stall ends only when nothing is overdue and a probe has met the deadline.

import { LIMITS } from '../lib/limits.ts';

export type StorageOperation = 'commit' | 'read' | 'sidecar';

export interface WatchdogPorts {
  /** Makes a small durable write that changes no state. If it fails, it fails the node. */
  probeStorage(done: () => void): void;
  stalled(operation: StorageOperation): void;
  recovered(): void;
}

export class StorageWatchdog {
  readonly #ports: WatchdogPorts;
  /** By ticket, oldest first. */
  readonly #pending = new Map<number, StorageOperation>();
  #lastTicket = 0;
  #nowMs = 0;
  /** An operation's deadline runs from when it is the oldest, so a long queue is not a stall. */
  #oldest: { readonly ticket: number; readonly sinceMs: number } | undefined;
  #committedMs = 0;
  #isProbing = false;
  #isStalled = false;

  constructor(ports: WatchdogPorts) {
    this.#ports = ports;
  }

  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** Registers an operation that begins now. Storage must call the result in place of `done`. */
  watch<T = void>(operation: StorageOperation, done: (result: T) => void): (result: T) => void {
    const ticket = ++this.#lastTicket;
    this.#pending.set(ticket, operation);
    return (result) => {
      this.#pending.delete(ticket);
      if (operation === 'commit') this.#committedMs = this.#nowMs;
      done(result);
    };
  }

  /** Must be called every `storageCheckMs`. */
  check(): void {
    this.#nowMs += LIMITS.storageCheckMs;
    const [oldest] = this.#pending;
    if (oldest !== undefined) this.#checkDeadline(...oldest);
    const isIdle = this.#nowMs - this.#committedMs >= LIMITS.storageProbeMs;
    const needsProbe = this.#isStalled ? oldest === undefined : isIdle;
    if (needsProbe && !this.#isProbing) this.#probe();
  }

  #checkDeadline(ticket: number, operation: StorageOperation): void {
    if (this.#oldest?.ticket !== ticket) this.#oldest = { ticket, sinceMs: this.#nowMs };
    if (this.#isStalled || this.#isInTime(this.#oldest.sinceMs)) return;
    this.#isStalled = true;
    this.#ports.stalled(operation);
  }

  #probe(): void {
    const beganMs = this.#nowMs;
    const wasStalled = this.#isStalled;
    this.#isProbing = true;
    const probed = (): void => {
      this.#isProbing = false;
      if (!wasStalled || !this.#isInTime(beganMs)) return;
      this.#isStalled = false;
      this.#ports.recovered();
    };
    this.#ports.probeStorage(this.watch('commit', probed));
  }

  #isInTime(sinceMs: number): boolean {
    return this.#nowMs - sinceMs < LIMITS.storageDeadlineMs;
  }
}
