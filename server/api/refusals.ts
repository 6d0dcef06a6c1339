// Reports requests that an operator's role does not allow to the log and the audit log. Invariant:
// the first denial per operator and route is logged immediately. Repeats are summarized after one
// minute, then after two, backing off to once an hour. Never here: permissions
// (server/api/router.ts), the rate limiter (io/peer/rate-limited-log.ts).

import type { Report } from '../../core/lib/event.ts';
import { type Pace, Paced } from '../../io/peer/rate-limited-log.ts';
import { apiEvent } from './events.ts';
import type { Caller, Route } from './route.ts';

const MINUTE_MS = 60_000;
/** Each pair of operator and route is one subject. */
const PACE: Pace = { burst: 1, pauseMs: MINUTE_MS, longestMs: 60 * MINUTE_MS, subjects: 10_000 };

interface Refusal {
  readonly who: Caller;
  readonly route: Pick<Route, 'method' | 'path'>;
  /** The address of the caller. */
  readonly from: string;
}

export class Refusals {
  readonly #report: Report;
  readonly #paced: Paced;
  #timer: NodeJS.Timeout | undefined;

  /** `nowMs`: a monotonic clock. */
  constructor(report: Report, nowMs: () => number = () => performance.now()) {
    this.#report = report;
    this.#paced = new Paced(PACE, nowMs);
  }

  /** Records a denial. Returns true if it was logged now, false if it was only counted. */
  add({ who, route, from }: Refusal): boolean {
    const act = `${route.method} ${route.path}`;
    this.#timer ??= setInterval(() => this.tell(), MINUTE_MS).unref();
    return this.#paced.add(`${who.id ?? who.name} ${act}`, (count) => {
      const caller = { role: who.role, cas: who.cas?.join(' '), by: who.name, id: who.id, from };
      this.#report(
        apiEvent({ kind: 'access-denied', act, ...caller, times: count > 1 ? count : undefined }),
      );
    });
  }

  /** Logs the summaries that are due. */
  tell(): void {
    this.#paced.tell();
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
