// One validation attempt with a deadline. If it times out or the validator closes, it fails with a
// message that says what it was waiting for.
// Invariant: every socket that an attempt owns is destroyed when the attempt ends, however it ends.

import type { ValidationFailure } from '../../../../core/features/acme/contract/validation.ts';
import { InFlight } from '../../../../core/lib/in-flight.ts';
import { formatDuration } from '../../../../core/lib/time.ts';
import { failed, type ProbeFailure } from './failure.ts';

export interface Destroyable {
  destroy(): unknown;
}

/** A running probe's handle on its attempt. */
export interface Attempt {
  /** Records what the attempt now waits for, and the problem type to report on a timeout. */
  begin(problem: ValidationFailure, what: string): void;
  /** Registers `resource` to be destroyed when the attempt ends. */
  own(resource: Destroyable): void;
}

/** The attempts in progress. */
export class AttemptSet {
  /** For each, the function that fails it. */
  readonly #running = new InFlight<(failure: ProbeFailure) => void>();

  /** The outcome of `work`, or a rejection with a ProbeFailure once `timeoutMs` have passed. */
  async run<T>(timeoutMs: number, work: (attempt: Attempt) => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const owned: Destroyable[] = [];
    let step = { problem: 'serverInternal' as ValidationFailure, what: 'starting' };
    let hasEnded = false;
    const timer = setTimeout(() => {
      const waited = formatDuration(Math.round(timeoutMs));
      reject(failed(step.problem, `timed out after ${waited} while ${step.what}`));
    }, timeoutMs);
    const ticket = this.#running.add(reject);
    try {
      work({
        begin: (problem, what) => (step = { problem, what }),
        // A slow DNS lookup can finish after the deadline, so close anything opened afterwards.
        own: (resource) => (hasEnded ? resource.destroy() : owned.push(resource)),
      }).then(resolve, reject);
      return await promise;
    } finally {
      hasEnded = true;
      clearTimeout(timer);
      for (const resource of owned) resource.destroy();
      this.#running.take(ticket);
    }
  }

  /** Fails every attempt in progress. */
  cancel(failure: ProbeFailure): void {
    for (const fail of this.#running.members()) fail(failure);
  }
}
