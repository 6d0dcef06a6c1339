// Periodic checks of a node's contact with its peers: its clock, its own URL and one-way links.
// Invariant: each change is logged once, even across restarts of the core.

import { hostNow } from '../../../io/host.ts';
import type { Log } from '../../../io/log.ts';
import type { Calls } from '../../../io/peer/calls.ts';
import { listLinks, OneWayLinks } from '../../../io/peer/one-way-links.ts';

export class PeerWatch {
  readonly #log: Log;
  readonly #oneWayLinks: OneWayLinks;
  readonly #yieldTo: (url: string) => void;
  #clockError: string | undefined;

  /** `yieldTo` stops the node in favor of its copy at that URL. */
  constructor(log: Log, yieldTo: (url: string) => void) {
    this.#yieldTo = yieldTo;
    this.#log = log;
    this.#oneWayLinks = new OneWayLinks(log);
  }

  /** Set while this node's clock disagrees with its peers'. */
  get clockError(): string | undefined {
    return this.#clockError;
  }

  check(calls: Calls | undefined, gossip: Parameters<typeof listLinks>[0] | undefined): void {
    const error = calls?.clockError;
    if (error !== undefined && this.#clockError === undefined) this.#log.error('node', error);
    if (error === undefined && this.#clockError !== undefined) {
      this.#log.info('node', 'the clock is back in sync with the other nodes');
    }
    this.#clockError = error;
    if (gossip?.membership.isStopped) return;
    void calls?.checkOwnUrl(this.#yieldTo);
    const { monoMs } = hostNow();
    if (gossip !== undefined) this.#oneWayLinks.check(listLinks(gossip, monoMs), monoMs);
  }
}
