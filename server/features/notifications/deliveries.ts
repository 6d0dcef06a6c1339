// Remembers the channels whose last delivery from a node failed. The job, the check and the test of
// the channels share this.
// Invariant: a failure lasts until a delivery over that channel succeeds, or [notices] changes.

import type { Config } from '../../config/config.ts';
import type { Channel } from './channels.ts';

interface FailedDelivery {
  readonly reason: string;
  /** Absent if there is nothing to retry, because some recipients got the message. */
  readonly backOff?: { readonly failures: number; readonly untilMs: number };
}

export type FailedDeliveries = Map<Channel['name'], FailedDelivery>;

export class Deliveries {
  #known: { readonly settings: string; readonly failed: FailedDeliveries } | undefined;

  failed({ notices }: Config): FailedDeliveries {
    const settings = JSON.stringify(notices);
    if (this.#known?.settings !== settings) this.#known = { settings, failed: new Map() };
    return this.#known.failed;
  }
}
