// Notes when something last held up the clients of each node during a permanent fault (outage.ts).
// Invariant: it goes by what has happened at that node, never by what the options make possible.

import { LIMITS } from '../../core/lib/limits.ts';
import type { Allowance } from '../world/allowances.ts';
import type { Effect } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';
import type { Observed } from './checker.ts';

/** A barrier or an acknowledgement can take this many round trips. */
const ROUND_TRIPS = 3;

export interface HoldUp {
  readonly allowance: Allowance;
  readonly atUs: number;
}

class AtNode {
  latest: HoldUp | undefined;
  /** Its parked tasks before this step. */
  parked = 0;
  /** When each open request arrived, on its monotonic clock. */
  readonly arrivals = new Map<number, number>();
  /** When a peer last answered a sync, but slowly enough to cause a timeout. */
  slowSyncUs = -Infinity;
  /** Its last 503 after a timeout. The slow answer can come before or after it. */
  timeout: HoldUp | undefined;
}

export class HoldUps {
  readonly #nodes: AtNode[] = [];

  latest(node: number): HoldUp | undefined {
    return this.#nodes[node]?.latest;
  }

  note(node: number, holdUp: HoldUp): void {
    const at = this.#at(node);
    if (holdUp.atUs >= (at.latest?.atUs ?? 0)) at.latest = holdUp;
  }

  observe(step: Observed<'step'>, world: WorldView): void {
    this.#noteOverload(step, world);
    this.#noteTimeout(step);
  }

  /** A node that sheds load may pick the same client any number of times. */
  #noteOverload({ node, atUs, effects }: Observed<'step'>, { nodes, options }: WorldView): void {
    const at = this.#at(node);
    const { parked = 0 } = nodes[node]!;
    const isFull = Math.max(at.parked, parked) >= options.parkedInputs;
    at.parked = parked;
    const isOverloaded = effects.some((effect) => {
      const isRefusal = effect.kind === 'respond' && effect.response.status === 503;
      return (isFull && isRefusal) || isQueueMark(effect);
    });
    if (isOverloaded) this.note(node, { allowance: 'overloaded', atUs });
  }

  #noteTimeout({ node, atUs, now, input, effects }: Observed<'step'>): void {
    const at = this.#at(node);
    const timeoutMs = Math.min(LIMITS.barrierMs, LIMITS.acknowledgeMs);
    const sinceMs = (monoMs = now.monoMs): number => now.monoMs - monoMs;
    if (input.kind === 'request') at.arrivals.set(input.request, now.monoMs);
    if (input.kind === 'sync-response' && ROUND_TRIPS * sinceMs(input.requestMonoMs) >= timeoutMs)
      at.slowSyncUs = atUs;
    const isUnconfirmed = effects.some(
      (one) => one.kind === 'release' && one.outcome === 'rejected',
    );
    for (const effect of effects) {
      if (effect.kind !== 'respond' || effect.response.status !== 503) continue;
      if (sinceMs(at.arrivals.get(effect.request)) < timeoutMs) continue;
      at.timeout = { allowance: isUnconfirmed ? 'no-second-disk' : 'peer-may-know', atUs };
    }
    if (at.timeout === undefined) return;
    this.note(node, { ...at.timeout, atUs: Math.min(at.timeout.atUs, at.slowSyncUs) });
  }

  #at(node: number): AtNode {
    return (this.#nodes[node] ??= new AtNode());
  }
}

export function isQueueMark(effect: Effect | undefined): boolean {
  return effect?.kind === 'mark' && effect.name === 'a new order was queued';
}
