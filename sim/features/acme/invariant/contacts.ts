// Follows the messages that have really reached one process, to tell which of its peers are live and
// which it can call. Where a message has waited for a read, the answer may be open.
// Invariant: it learns from inputs and effects only, except for the list of peers.

import { LIMITS } from '../../../../core/lib/limits.ts';
import type { Observed } from '../../../check/checker.ts';
import { protocolIn, REJECTIONS, RESENT } from '../../../check/traffic.ts';
import type { Options } from '../../../plan/options.ts';
import type { NodeView } from '../../../world/world.ts';

/** The peers that a node must count as live, and those that it may. */
export interface Live {
  readonly surely: readonly string[];
  readonly possibly: readonly string[];
}

export class Contacts {
  readonly #node: NodeView;
  readonly #options: Options;
  #peers: readonly string[] = [];
  /** By peer, when its last message arrived. A change of members empties this. */
  readonly #arrivedMonoMs = new Map<string, number>();
  /** By peer, the last step that may have handled a message from it. */
  readonly #handledMonoMs = new Map<string, number>();
  /** The peers whose message may be waiting for a read. */
  readonly #deferred = new Set<string>();
  /** The peers whose last sync message named another protocol. Their messages do not count. */
  readonly #refused = new Set<string>();
  /** By peer, what the last sync sent to it will carry in its response. */
  readonly #requestMonoMs = new Map<string, number | undefined>();
  /** By peer, whether our last sync got a direct response. */
  readonly #isCallable = new Map<string, boolean>();
  #wasLoading = false;
  /** Who was live when the current step began. Only set in a tick. */
  #live: Live | undefined;

  constructor(node: NodeView, options: Options) {
    this.#node = node;
    this.#options = options;
  }

  /** Only valid in a tick. */
  get live(): Live {
    return this.#live!;
  }

  /**
   * Whether calls to a peer get through, judging by the last sync. A call from the peer proves
   * nothing, because a firewall may block one direction. Undefined if that is open.
   */
  isCallable(peer: string): boolean | undefined {
    return this.#refused.has(peer) ? undefined : this.#isCallable.get(peer);
  }

  /** `isLoading`: a read is pending after this step. */
  see(step: Observed<'step'>, isLoading: boolean): void {
    const { input, effects, now } = step;
    if (input.kind === 'tick') this.#live = this.#liveAt(now.monoMs);
    if ('from' in input && typeof input.from === 'string') {
      this.#deferred.add(input.from);
      const protocol = protocolIn(input, this.#node.protocol!);
      if (protocol === this.#node.protocol) this.#refused.delete(input.from);
      else if (protocol !== undefined) this.#refused.add(input.from);
      if (this.#refused.has(input.from)) this.#arrivedMonoMs.delete(input.from);
      else if (this.#peers.includes(input.from)) this.#arrivedMonoMs.set(input.from, now.monoMs);
    }
    // A forwarded request counts only if it gets as far as its route.
    if (input.kind === 'request' && input.via !== undefined) this.#deferred.add(input.via.from);
    for (const peer of this.#deferred) this.#handledMonoMs.set(peer, now.monoMs);
    if (!isLoading && this.#deferred.size > 0) this.#deferred.clear();
    this.#noteOutcome(step, !isLoading && !this.#wasLoading);
    this.#wasLoading = isLoading;
    for (const effect of effects) {
      if (effect.kind === 'send-sync') this.#requestMonoMs.set(effect.peer, effect.requestMonoMs);
      if (effect.kind !== 'members') continue;
      // The effect also lists displaced members. A peer may have left and returned.
      this.#peers = this.#node.node?.context.gossip?.membership.peers ?? [];
      this.#arrivedMonoMs.clear();
      this.#isCallable.clear();
    }
  }

  #noteOutcome({ input, effects }: Observed<'step'>, isExact: boolean): void {
    if (!('peer' in input) && input.kind !== 'sync-response') return;
    const peer = input.kind === 'sync-response' ? input.from : (input.peer as string);
    // A failed call of any other kind counts until the peer's next message.
    if (input.kind !== 'unreachable' && input.kind !== 'sync-response') {
      if (this.#isCallable.get(peer)) this.#isCallable.delete(peer);
      return;
    }
    this.#isCallable.delete(peer);
    if (!isExact || !this.#peers.includes(peer)) return;
    if (input.kind === 'unreachable') this.#isCallable.set(peer, false);
    else if (input.requestMonoMs === this.#requestMonoMs.get(peer) && !effects.some(isSetback))
      this.#isCallable.set(peer, !input.isReversed);
    this.#requestMonoMs.delete(peer);
  }

  #liveAt(monoMs: number): Live {
    const { fanOut, gossipIntervalMs } = this.#options;
    const rounds = fanOut === 0 ? 1 : Math.ceil(this.#peers.length / fanOut);
    const fromMonoMs = monoMs - LIMITS.liveTurns * rounds * gossipIntervalMs;
    const since = (times: ReadonlyMap<string, number>): readonly string[] =>
      this.#peers.filter((peer) => (times.get(peer) ?? -Infinity) >= fromMonoMs);
    return { surely: since(this.#arrivedMonoMs), possibly: since(this.#handledMonoMs) };
  }
}

/** Whether the response of this step was of no use. */
function isSetback(effect: Observed<'step'>['effects'][number]): boolean {
  if (effect.kind === 'mark') return effect.name === RESENT;
  return effect.kind === 'log' && REJECTIONS.includes(effect.message);
}
