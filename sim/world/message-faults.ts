// Faults of single messages. It holds the `message` decisions that are waiting for their message,
// and writes down each fault that a rate such as `lossPpm` causes as an equivalent decision.
// Invariant: with those decisions and all rates at 0, every message of the safety phase has the
// same fate as before. The shrinker relies on this to remove such faults one at a time.

import type { MessageDecision } from '../plan/plan.ts';

/** Longer lists are not kept, because no shrinker budget could reduce them. */
const MAX_DRAWN = 5000;
const NONE: readonly MessageDecision[] = [];

/** The decisions that are waiting on one directed link. */
export class PendingFaults {
  /** In time order, each with the number of messages that it still has to let pass. */
  readonly #waiting: { readonly decision: MessageDecision; skip: number }[] = [];

  add(decision: MessageDecision): void {
    const before = this.#waiting.findLastIndex((other) => other.decision.atUs <= decision.atUs);
    this.#waiting.splice(before + 1, 0, { decision, skip: decision.skip });
  }

  /** The decisions that match a message. Call it once for each message. */
  due(type: string, nowUs: number): readonly MessageDecision[] {
    let found = NONE;
    for (const entry of this.#waiting) {
      const { decision } = entry;
      if (decision.atUs > nowUs) break;
      if (decision.type !== 'any' && decision.type !== type) continue;
      if (entry.skip > 0) entry.skip--;
      else found = [...found, decision];
    }
    return found;
  }

  remove(decision: MessageDecision): void {
    const index = this.#waiting.findIndex((entry) => entry.decision === decision);
    this.#waiting.splice(index, 1);
  }

  clear(): void {
    this.#waiting.length = 0;
  }
}

/** The faults that rates have caused so far. */
export class DrawnFaults {
  #decisions: MessageDecision[] | undefined = [];

  /** Undefined if there were too many. */
  get decisions(): readonly MessageDecision[] | undefined {
    return this.#decisions;
  }

  add(decision: MessageDecision): void {
    if (this.#decisions?.length === MAX_DRAWN) this.#decisions = undefined;
    this.#decisions?.push(decision);
  }
}
