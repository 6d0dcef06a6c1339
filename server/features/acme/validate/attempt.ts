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
  readonly #running = new InFlight<RunningAttempt<unknown>>();

  /** The outcome of `work`, or a rejection with a ProbeFailure once `timeoutMs` have passed. */
  run<T>(timeoutMs: number, work: (attempt: Attempt) => Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const attempt = new RunningAttempt<T>(timeoutMs, resolve, reject, () => {
        this.#running.take(ticket);
      });
      const ticket = this.#running.add(attempt as RunningAttempt<unknown>);
      work(attempt).then(
        (value) => attempt.succeed(value),
        (error: unknown) => attempt.fail(error),
      );
    });
  }

  /** Fails every attempt in progress. */
  cancel(failure: ProbeFailure): void {
    for (const attempt of this.#running.members()) attempt.fail(failure);
  }
}

class RunningAttempt<T> implements Attempt {
  readonly #owned: Destroyable[] = [];
  readonly #timer: NodeJS.Timeout;
  readonly #resolve: (value: T) => void;
  readonly #reject: (error: unknown) => void;
  readonly #onEnd: () => void;
  #problem: ValidationFailure = 'serverInternal';
  #what = 'starting';
  #ended = false;

  constructor(
    timeoutMs: number,
    resolve: (value: T) => void,
    reject: (error: unknown) => void,
    onEnd: () => void,
  ) {
    this.#resolve = resolve;
    this.#reject = reject;
    this.#onEnd = onEnd;
    this.#timer = setTimeout(() => {
      const waitedMs = Math.round(timeoutMs);
      this.fail(
        failed(this.#problem, `timed out after ${formatDuration(waitedMs)} while ${this.#what}`),
      );
    }, timeoutMs);
  }

  begin(problem: ValidationFailure, what: string): void {
    this.#problem = problem;
    this.#what = what;
  }

  own(resource: Destroyable): void {
    // A slow DNS lookup can finish after the deadline, so close anything opened afterwards.
    if (this.#ended) resource.destroy();
    else this.#owned.push(resource);
  }

  succeed(value: T): void {
    if (this.#end()) this.#resolve(value);
  }

  fail(error: unknown): void {
    if (this.#end()) this.#reject(error);
  }

  #end(): boolean {
    if (this.#ended) return false;
    this.#ended = true;
    clearTimeout(this.#timer);
    for (const resource of this.#owned) resource.destroy();
    this.#onEnd();
    return true;
  }
}
