// Tracks since when no fault has been active, for the checkers of what a healthy cluster owes its users.
// Invariant: it never reports a time earlier than the end of a fault, a lost message or a start.

import type { Observation } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';
import type { Observed } from './checker.ts';

export class Calm {
  /** The faults that have begun and will end by themselves. */
  #active = 0;
  #lastUs = 0;

  /** Add these to the checker's own hooks. */
  readonly hooks = {
    fault: (seen: Observed<'fault'>): void => {
      if ('forUs' in seen.decision && seen.decision.forUs > 0) this.#active += seen.isOver ? -1 : 1;
      this.#note(seen);
    },
    phase: (seen: Observation): void => {
      if (this.#active > 0) this.#note(seen);
      this.#active = 0;
    },
    start: (seen: Observation): void => this.#note(seen),
    dropped: (seen: Observation): void => this.#note(seen),
    // A restored secret is a fault until the operator has replaced it.
    mark: (seen: Observed<'mark'>): void => {
      if (seen.name === 'a message was refused: outdated cluster secret') this.#note(seen);
    },
  };

  /** Infinite while a fault is active. */
  sinceUs({ cluster }: WorldView): number {
    const isFaulty = this.#active > 0 || cluster.some(({ isUp }) => !isUp);
    return isFaulty ? Infinity : this.#lastUs;
  }

  #note({ atUs }: Observation): void {
    this.#lastUs = atUs;
  }
}
