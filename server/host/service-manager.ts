// Sends systemd the ready, reloading, stopping and watchdog notifications (sd_notify(3)). Node.js
// has no Unix datagram sockets, so we run `systemd-notify`, which takes a few milliseconds, twice
// per watchdog period.
// Invariant: messages arrive in order. A failure to send is logged once and is never fatal.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { errorMessage } from '../../core/lib/errors.ts';
import type { Log } from '../../io/log.ts';

const LIMIT_MS = 10_000;

type Environment = Readonly<Record<string, string | undefined>>;

export class ServiceManager {
  readonly #isAvailable: boolean;
  readonly #log: Log;
  readonly #watchdogMs: number | undefined;
  #lastNotification: Promise<void> = Promise.resolve();
  #alive: NodeJS.Timeout | undefined;
  #hasFailed = false;

  constructor(environment: Environment, log: Log) {
    this.#isAvailable = environment['NOTIFY_SOCKET'] !== undefined;
    this.#watchdogMs = watchdogMs(environment);
    this.#log = log;
  }

  /** Also starts the watchdog pings, which run on the event loop that serves clients. */
  ready(): void {
    this.#notify('READY=1');
    if (this.#watchdogMs === undefined) return;
    this.#alive ??= setInterval(() => this.#notify('WATCHDOG=1'), this.#watchdogMs / 2).unref();
  }

  whileReloading<T>(reload: () => T): T {
    this.#notify('RELOADING=1', `MONOTONIC_USEC=${process.hrtime.bigint() / 1000n}`);
    try {
      return reload();
    } finally {
      this.#notify('READY=1');
    }
  }

  stopping(): void {
    clearInterval(this.#alive);
    this.#notify('STOPPING=1');
  }

  #notify(...state: readonly string[]): void {
    if (this.#isAvailable)
      this.#lastNotification = this.#lastNotification.then(() => this.#send(state));
  }

  async #send(state: readonly string[]): Promise<void> {
    try {
      await promisify(execFile)('systemd-notify', state, { timeout: LIMIT_MS });
    } catch (error) {
      const fix = 'install systemd-notify, or set Type=exec and remove WatchdogSec in the unit';
      const fields = { state: state[0], reason: errorMessage(error), fix };
      if (!this.#hasFailed) this.#log.warn('node', 'cannot notify systemd', fields);
      this.#hasFailed = true;
    }
  }
}

/** Undefined unless a watchdog is set for this process. */
function watchdogMs({ WATCHDOG_USEC, WATCHDOG_PID }: Environment): number | undefined {
  if (WATCHDOG_PID && WATCHDOG_PID !== String(process.pid)) return undefined;
  const ms = Number(WATCHDOG_USEC) / 1000;
  return ms > 0 ? ms : undefined;
}
