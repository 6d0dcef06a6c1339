// One run of a seed with some mutants enabled, and the thread that performs it.

import { SupervisedThread } from '../../../sim/cli/jobs/supervised-thread.ts';
import type { Result } from '../search.ts';

export interface Trial {
  readonly seed: number;
  /** The sites whose mutants are enabled. */
  readonly mutants: readonly number[];
  readonly maxEvents: number;
}

export interface Outcome extends Result {
  readonly events: number;
  /** The sites that were reached while the code was loaded, before any mutant could be enabled. */
  readonly atLoad: ReadonlySet<number>;
}

export class ThreadRunner {
  readonly #bundleUrl: string;
  readonly #thread = new SupervisedThread({
    module: new URL('./thread.ts', import.meta.url),
    heapMb: 2048,
    hungSecs: 30,
  });

  constructor(bundleUrl: string) {
    this.#bundleUrl = bundleUrl;
  }

  async run(trial: Trial): Promise<Outcome> {
    type Reply = { outcome: Outcome; isTainted: boolean };
    const reply = await this.#thread.perform<Reply>([this.#bundleUrl, trial]);
    if (reply instanceof Error)
      return {
        failure: reply.message,
        events: 0,
        reached: new Set(trial.mutants),
        atLoad: new Set(),
      };
    if (reply.isTainted) this.#thread.stop();
    return reply.outcome;
  }

  stop(): void {
    this.#thread.stop();
  }
}
