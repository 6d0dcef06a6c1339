// Supervises a node: opens the database and boots the core from its durable state. If the database
// fails, the node stops acknowledging requests and restarts (fail-stop, then recovery). If it hangs,
// the node is out of service until it responds, without a restart.
// Invariant: a failed driver never responds again, and its successor sees only durable state.

import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../core/lib/errors.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { App } from '../../core/runtime/contract.ts';
import type { HostPorts } from '../../core/runtime/host/ports.ts';
import type { StorageOperation } from '../../core/runtime/storage-watchdog.ts';
import type { RuntimeDriver } from '../../io/driver/driver.ts';
import type { Log } from '../../io/log.ts';
import { describeError } from '../../io/operator-error.ts';
import { type Store, StoreError } from '../../io/store/store.ts';

/** One run of the core, from a boot to the next failure. */
export interface Run {
  readonly store: Store;
  readonly driver: Pick<RuntimeDriver<App, never>, 'isStalled' | 'checkStorage' | 'fail' | 'close'>;
  /** Periodic upkeep. A rejection restarts the node, unless the database is only overloaded. */
  readonly check: () => Promise<void>;
}

/** What the supervisor offers to the function that boots the core. */
export interface Boot {
  readonly store: Store;
  /** For the driver. */
  readonly ports: Pick<HostPorts, 'stalled' | 'recovered' | 'fail'>;
  /** Aborted when the supervisor closes. */
  readonly signal: AbortSignal;
  /** Reports why the boot has to wait for minutes. */
  readonly announceWait: (summary: string, reason: string) => Promise<void>;
  /** Call this last, just before creating the driver. */
  readonly beforeRun: () => Promise<void>;
  /** Registers a cleanup, which runs before the database closes, even if the boot fails. */
  readonly defer: (cleanup: () => Promise<void>) => void;
}

/** The server's part in the first boot. */
export interface StartHooks {
  /** The node has started too often, and has to wait for minutes. */
  readonly beforeWait?: () => Promise<void>;
  /** The node has its identity. Once this resolves, it calls its peers and may report ready. */
  readonly beforeRun?: () => Promise<void>;
}

export interface SupervisorOptions<R extends Run> {
  /** After a failure the database must already exist; creating an empty one would hide its loss. */
  readonly open: (options: { readonly mustExist: boolean }) => Promise<Store>;
  readonly boot: (boot: Boot) => Promise<R>;
  /** Keeps backing off if the node fails again soon after a recovery, because starts are limited. */
  readonly savesStarts: boolean;
  readonly log: Log;
}

interface Outage {
  readonly summary: string;
  readonly reason?: string;
  readonly isDatabase?: boolean;
}

/** Delays between attempts to reopen the database. The last one repeats. */
const RETRY_MS = [100, 500, 1000, 2000, 5000] as const;
/** A node that has run for this long since its recovery is stable. */
const STABLE_MS = 10_000;
const REPEATED = { times: 3, withinMs: 10 * 60_000 };

const STALLS: { readonly [operation in StorageOperation]: string } = {
  commit: 'a database commit',
  read: 'a database read',
  sidecar: 'a write to the vote file',
};

export class Supervisor<R extends Run> {
  readonly #options: SupervisorOptions<R>;
  readonly #closed = new AbortController();
  #current: { readonly run: R; readonly release: () => Promise<void> } | undefined;
  #outage: Outage = { summary: 'starting' };
  /** The last few failures, newest first. */
  #failures: readonly { readonly atMs: number; readonly reason: string }[] = [];
  /** Attempts to reopen the database, since the node last ran stably. */
  #attempts = 0;
  #recoveredMs = 0;

  constructor(options: SupervisorOptions<R>) {
    this.#options = options;
  }

  get running(): R | undefined {
    return this.#current?.run;
  }

  /** True while storage hangs, so that the database cannot be closed either. */
  get isStalled(): boolean {
    return this.running?.driver.isStalled ?? false;
  }

  /** The running node, unless its storage hangs: whatever used it would hang too. */
  get usable(): R | undefined {
    return this.isStalled ? undefined : this.running;
  }

  /** Why there is no usable node. */
  get outage(): Outage {
    return this.#outage;
  }

  /** The latest error, while the node keeps failing. A disk that is nearly full can cause this. */
  get repeatedFailure(): string | undefined {
    const recent = this.#failures.filter(
      ({ atMs }) => performance.now() - atMs < REPEATED.withinMs,
    );
    return recent.length < REPEATED.times ? undefined : recent[0]?.reason;
  }

  /** Boots for the first time. Rejects without retrying: an operator is watching. */
  start(hooks: StartHooks): Promise<void> {
    return this.#boot({ mustExist: false }, hooks);
  }

  /** Must be called every `storageCheckMs`. */
  check(): void {
    this.running?.driver.checkStorage();
    const run = this.usable;
    if (run === undefined) return;
    Promise.all([run.store.check(), run.check()]).catch((error: unknown) => {
      const isBusy = error instanceof StoreError && error.fault === 'overloaded';
      if (!isBusy && run === this.running) run.driver.fail(error);
    });
  }

  /** Finishes acknowledged work and closes the database. */
  async close(): Promise<void> {
    this.#closed.abort();
    const current = this.#current;
    this.#current = undefined;
    this.#outage = { ...this.#outage, summary: 'stopping' };
    await current?.run.driver.close();
    await current?.release();
  }

  async #boot(how: { readonly mustExist: boolean }, hooks: StartHooks = {}): Promise<void> {
    const { open, boot, log } = this.#options;
    const { signal } = this.#closed;
    const store = await open(how);
    const cleanups: (() => Promise<void>)[] = [];
    const release = async (): Promise<void> => {
      for (const cleanup of cleanups) await cleanup().catch(() => {});
      await store.close();
    };
    try {
      const run = await boot({
        store,
        signal,
        ports: {
          stalled: (operation) => this.#reportStall(operation),
          recovered: () => log.info('node', 'storage is responding again'),
          fail: (error) => void this.#recover(error),
        },
        announceWait: async (summary, reason) => {
          this.#outage = { summary, reason };
          await hooks.beforeWait?.();
        },
        beforeRun: async () => hooks.beforeRun?.(),
        defer: (cleanup) => cleanups.push(cleanup),
      });
      if (signal.aborted) await release();
      else this.#current = { run, release };
    } catch (error) {
      // Their threads would keep the process alive after a failed start.
      await release().catch(() => {});
      throw error;
    }
  }

  #reportStall(operation: StorageOperation): void {
    const summary = 'storage is not responding';
    const reason = `${STALLS[operation]} has not finished in ${LIMITS.storageDeadlineMs / 1000} s`;
    this.#outage = { summary, reason, isDatabase: true };
    const fix = 'check the disk or the database server; the node resumes by itself';
    this.#options.log.error('node', `${summary}; returning 503 until it does`, { reason, fix });
  }

  async #recover(error: unknown): Promise<void> {
    const failed = this.#current;
    this.#current = undefined;
    const isDatabase = error instanceof StoreError;
    const reason = errorMessage(error);
    const part = isDatabase ? 'the database' : 'an internal component';
    this.#outage = { summary: `${part} failed; recovering`, reason, isDatabase };
    this.#failures = [{ atMs: performance.now(), reason }, ...this.#failures].slice(
      0,
      REPEATED.times,
    );
    const message = 'request processing failed; restarting from the last committed state';
    this.#options.log.error('node', message, { reason: describeError(error) });
    await failed?.release().catch(() => {});
    await this.#restart();
  }

  async #restart(): Promise<void> {
    const { savesStarts, log } = this.#options;
    if (!savesStarts || performance.now() - this.#recoveredMs >= STABLE_MS) this.#attempts = 0;
    const { signal } = this.#closed;
    let logged: string | undefined;
    while (!signal.aborted) {
      const delayMs = RETRY_MS[Math.min(this.#attempts++, RETRY_MS.length - 1)]!;
      // Unreferenced, so that the timer does not keep an otherwise finished process alive.
      await sleep(delayMs, undefined, { ref: false });
      if (signal.aborted) return;
      try {
        await this.#boot({ mustExist: true });
        this.#recoveredMs = performance.now();
        log.info('node', 'recovered');
        return;
      } catch (error) {
        if (signal.aborted) return;
        const reason = errorMessage(error);
        this.#outage = { summary: 'cannot open the database; retrying', reason, isDatabase: true };
        if (reason !== logged) log.error('node', 'cannot open the database', { reason });
        logged = reason;
      }
    }
  }
}
