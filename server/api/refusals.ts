// Reports requests that an operator's role does not allow to the log and the audit log. Invariant:
// the first denial per operator and route is logged immediately. Repeats are summarized after one
// minute, then after two, backing off to once an hour. Never here: permissions
// (server/api/router.ts), the rate limiter (io/peer/rate-limited-log.ts).

import { type By, defineEvents, event, type Report } from '../../core/lib/event.ts';
import type { Sender } from '../../core/lib/sender.ts';
import { type LogRate, RateLimitedLog } from '../../io/peer/rate-limited-log.ts';
import type { Caller, Route } from './route.ts';

const apiEvent = defineEvents({
  'access-denied': event<
    {
      role: string;
      cas: string | undefined;
      act: string;
      id: string | undefined;
      times: number | undefined;
    } & By &
      Sender
  >('warn', 'operator: act refused', 'access denied'),
});

const MINUTE_MS = 60_000;
/** Each pair of operator and route is one subject. */
const PACE: LogRate = { burst: 1, pauseMs: MINUTE_MS, longestMs: 60 * MINUTE_MS, subjects: 10_000 };

interface Refusal extends Sender {
  readonly caller: Caller;
  readonly route: Pick<Route, 'method' | 'path'>;
}

export class Refusals {
  readonly #report: Report;
  readonly #paced: RateLimitedLog;
  #timer: NodeJS.Timeout | undefined;

  /** `nowMs`: a monotonic clock. */
  constructor(report: Report, nowMs: () => number = () => performance.now()) {
    this.#report = report;
    this.#paced = new RateLimitedLog(PACE, nowMs);
  }

  /** Records a denial. Returns true if it was logged now, false if it was only counted. */
  add({ caller: { name, id, role, cas }, route, ...sender }: Refusal): boolean {
    const act = `${route.method} ${route.path}`;
    this.#timer ??= setInterval(() => this.flush(), MINUTE_MS).unref();
    return this.#paced.add(`${id ?? name} ${act}`, (count) => {
      const caller = { role, cas: cas?.join(' '), by: name, id, ...sender };
      const times = count > 1 ? count : undefined;
      this.#report(apiEvent({ kind: 'access-denied', act, ...caller, times }));
    });
  }

  /** Logs the summaries that are due. */
  flush(): void {
    this.#paced.flush();
    if (this.#paced.isIdle) this.#stop();
  }

  /** Logs all pending summaries. */
  close(): void {
    this.#stop();
    this.#paced.close();
  }

  #stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
