// Periodic checks of a node's contact with its peers: its clock, secret and one-way links.
// Invariant: each change is logged once, even across restarts of the core.

import type { ClockVerdict } from '../../../core/gossip/clocks/peer-health.ts';
import { hostNow } from '../../../io/host.ts';
import type { Log } from '../../../io/log.ts';
import type { Calls } from '../../../io/peer/calls.ts';
import { OUTDATED_SECRET } from '../../../io/peer/contact-errors.ts';
import { listLinks, OneWayLinks } from '../../../io/peer/one-way-links.ts';

export class PeerWatch {
  isSecretOutdated = false;
  readonly #log: Log;
  readonly #oneWayLinks: OneWayLinks;
  #clockAction: ClockVerdict['action'] | undefined;

  constructor(log: Log) {
    this.#log = log;
    this.#oneWayLinks = new OneWayLinks(log);
  }

  check(calls: Calls | undefined, gossip: Parameters<typeof listLinks>[0] | undefined): void {
    this.#logClock(calls?.clocks.verdict);
    if (gossip?.membership.isStopped) return;
    const { monoMs } = hostNow();
    if (gossip === undefined || calls === undefined) return;
    const links = listLinks(gossip, monoMs);
    const failing = links.filter(({ canCall }) => !canCall).map(({ url }) => url);
    const peer = [...failing, ...gossip.membership.unidentified].find(calls.refusesSecret);
    if (peer !== undefined && !this.isSecretOutdated)
      this.#log.error('gossip', OUTDATED_SECRET.problem, { peer, fix: OUTDATED_SECRET.fix });
    this.isSecretOutdated = peer !== undefined;
    const accepted = links.filter(({ node }) => !calls.hasOutdatedSecret(node));
    this.#oneWayLinks.check(this.isSecretOutdated ? [] : accepted, monoMs);
  }

  #logClock(verdict: ClockVerdict | undefined): void {
    if (verdict?.action === this.#clockAction || verdict?.action === 'hold') return;
    this.#clockAction = verdict?.action;
    if (verdict === undefined) this.#log.info('node', 'the clock is trusted again');
    else if (verdict.action === 'stop') this.#log.error('node', verdict.error);
    else {
      const message = 'serving with a doubtful clock, because no peer can take over';
      this.#log.error('node', message, { reason: verdict.error });
    }
  }
}
