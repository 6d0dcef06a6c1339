// What operators tried although their role does not allow it, for the log and so for the audit log.
// Invariant: of one operator and act a line comes at once; what follows is counted in one line after a
// minute, the next after two, and in the end one an hour.
// Never here: who may do what (server/admin/routes.ts), the pace itself (server/peer/rate-limited-log.ts).

import type { Caller, Route } from '../admin/route.ts';
import type { Report } from '../node/audit-log.ts';
import { type Pace, Paced } from '../peer/rate-limited-log.ts';

const MINUTE_MS = 60_000;
/** Subjects are operators times acts. */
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

  /** Notes one; true when it is in the log now, and not only counted. */
  add({ who, route, from }: Refusal): boolean {
    const act = `${route.method} ${route.path}`;
    this.#timer ??= setInterval(() => this.tell(), MINUTE_MS).unref();
    return this.#paced.add(`${who.id ?? who.name} ${act}`, (count) => {
      const caller = { role: who.role, cas: who.cas?.join(' '), by: who.name, id: who.id, from };
      this.#report({ kind: 'access-denied', act, ...caller, times: count > 1 ? count : undefined });
    });
  }

  /** Writes what was counted and is due. */
  tell(): void {
    this.#paced.tell();
    if (this.#paced.isIdle) this.#stop();
  }

  /** Writes all that was counted. */
  close(): void {
    this.#stop();
    this.#paced.close();
  }

  #stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
