// Samples the process's memory, CPU time and event loop delay for a metrics scrape.
// Invariant: each scrape reports the longest delay since the previous one.

import { subscribe } from 'node:diagnostics_channel';

export type ProcessSample = ReturnType<ReturnType<typeof processSampler>>;

/** How often the event loop delay is measured. Waking up is most of an idle node's CPU time. */
const BUSY_TICK_MS = 20;
const IDLE_TICK_MS = 1_000;
/** The process counts as busy for this long after a request, or after a tick with much work. */
const BUSY_FOR_MS = 100;
const BUSY_UTILIZATION = 0.05;

/** The clocks and the timer of a `LagMonitor`. */
export interface EventLoop {
  nowMs(): number;
  /** The total time spent waiting for events. */
  idleMs(): number;
  /** Returns a function that cancels the timer. */
  startTimer(delayMs: number, action: () => void): () => void;
}

const EVENT_LOOP: EventLoop = {
  nowMs: () => performance.now(),
  idleMs: () => performance.nodeTiming.idleTime,
  startTimer: (delayMs, action) => {
    const timer = setTimeout(action, delayMs).unref();
    return () => clearTimeout(timer);
  },
};

/** Samples this process. Its timer does not keep the process alive. */
export function processSampler() {
  const startTimeSeconds = Math.round(Date.now() / 1000 - process.uptime());
  const lag = new LagMonitor(EVENT_LOOP);
  // Node.js publishes this for every listener, before the request's handler runs.
  subscribe('http.server.request.start', () => lag.onRequest());
  return () => {
    const { user, system } = process.cpuUsage();
    return {
      akamu_event_loop_lag_max_seconds: lag.takeLongestMs() / 1000,
      process_resident_memory_bytes: process.memoryUsage.rss(),
      process_cpu_seconds_total: (user + system) / 1e6,
      process_start_time_seconds: startTimeSeconds,
    };
  };
}

/** Measures how late a timer fires. It can understate a stall by up to one tick. */
export class LagMonitor {
  readonly #loop: EventLoop;
  #longestMs = 0;
  #busyUntilMs = 0;
  #dueMs = 0;
  #cancelTick = (): void => {};

  constructor(loop: EventLoop) {
    this.#loop = loop;
    this.#scheduleTick();
  }

  onRequest(): void {
    const nowMs = this.#loop.nowMs();
    this.#busyUntilMs = nowMs + BUSY_FOR_MS;
    if (this.#dueMs <= nowMs + BUSY_TICK_MS) return;
    this.#cancelTick();
    this.#scheduleTick();
  }

  /** The longest delay since the previous call, including that of an overdue tick. */
  takeLongestMs(): number {
    const longestMs = Math.max(this.#longestMs, this.#loop.nowMs() - this.#dueMs);
    this.#longestMs = 0;
    return longestMs;
  }

  #scheduleTick(): void {
    const loop = this.#loop;
    const startMs = loop.nowMs();
    const startIdleMs = loop.idleMs();
    const delayMs = startMs < this.#busyUntilMs ? BUSY_TICK_MS : IDLE_TICK_MS;
    this.#dueMs = startMs + delayMs;
    this.#cancelTick = loop.startTimer(delayMs, () => {
      const nowMs = loop.nowMs();
      this.#longestMs = Math.max(this.#longestMs, nowMs - this.#dueMs);
      const utilization = 1 - (loop.idleMs() - startIdleMs) / (nowMs - startMs);
      if (utilization > BUSY_UTILIZATION) this.#busyUntilMs = nowMs + BUSY_FOR_MS;
      this.#scheduleTick();
    });
  }
}
