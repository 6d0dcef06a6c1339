// Compares the nodes' clocks with true time, for checkers of what a wrong clock may cause.
// Its margins are wide, so that it needs no copy of the product's rules.

import { CLOCK_DOUBT } from '../../core/runtime/clock-guard.ts';
import { EPOCH_MS, MS } from '../lib/clock.ts';
import type { ClockErrorsView } from '../world/ledger-view.ts';
import type { WorldView } from '../world/world.ts';
import type { Observed } from './checker.ts';
import { trueMs } from './content.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** More than drift adds up to in an hour. */
const FAR_MS = 3 * HOUR_MS;
const ENDS: ReadonlySet<string> = new Set(['loaded', 'sync-response', 'unreachable', 'call-ended']);

export class ClockErrors implements ClockErrorsView {
  trueMs: number = EPOCH_MS;
  areAllCorrect = true;
  isLoneJump = false;
  /** By node: wall time minus monotonic time at its first step. */
  readonly #offsetsMs: number[] = [];
  /** By node: the monotonic time when it was first far ahead; -Infinity if it cannot know that. */
  readonly #aheadSince = new Map<number, number>();
  /** By node: the true time at which each of its open loads and calls began, oldest first. */
  readonly #begunMs: number[][] = [];
  /** By sender and receiver: the true time of the latest sync request. */
  readonly #sentMs = new Map<string, number>();

  observe(step: Observed<'step'>, { nowUs, nodes }: WorldView): void {
    const { node, now, input } = step;
    this.trueMs = EPOCH_MS + Math.floor(nowUs / MS);
    const errorMs = now.wallMs - this.trueMs;
    const offsetMs = now.wallMs - now.monoMs;
    const shiftMs = offsetMs - (this.#offsetsMs[node] ??= offsetMs);
    // After a pause or a stall, a peer's time may be handled so late that it seems wrong.
    const lateMs = Math.max(this.#delayMs(step), this.#requestAgeMs(step, nodes[node]!.id));
    if (Math.max(Math.abs(errorMs), Math.abs(shiftMs), lateMs) > MINUTE_MS)
      this.areAllCorrect = false;
    const isUnaware = input.kind === 'boot' && !nodes[node]!.disk.metadata.has(CLOCK_DOUBT);
    if (errorMs > FAR_MS && isUnaware) this.#aheadSince.set(node, -Infinity);
    if (errorMs > FAR_MS && !this.#aheadSince.has(node)) this.#aheadSince.set(node, now.monoMs);
    this.isLoneJump =
      errorMs > 2 * FAR_MS &&
      this.#aheadSince.size === 1 &&
      now.monoMs - this.#aheadSince.get(node)! < HOUR_MS;
  }

  /** A host can reveal its time in a refusal, without a step of its core. */
  observeDelivery({ message }: Observed<'delivered'>, { nowUs, nodes }: WorldView): void {
    const receiver = nodes[message.to];
    if (!receiver?.isUp || nodes[message.from] === undefined) return;
    if (Math.abs(receiver.now().wallMs - trueMs(nowUs)) > MINUTE_MS) this.areAllCorrect = false;
  }

  /** The least age of the sync request that this step handles, if any. */
  #requestAgeMs({ input, effects }: Observed<'step'>, id: string): number {
    for (const effect of effects)
      if (effect.kind === 'send-sync') this.#sentMs.set(`${id} ${effect.peer}`, this.trueMs);
    if (input.kind !== 'sync-request') return 0;
    return this.trueMs - (this.#sentMs.get(`${input.from} ${id}`) ?? this.trueMs);
  }

  /** For how long the node has waited, if this step ends a load or a call. */
  #delayMs({ node, input, effects }: Observed<'step'>): number {
    if (input.kind === 'boot') this.#begunMs[node] = [];
    const begunMs = (this.#begunMs[node] ??= []);
    const sinceMs = ENDS.has(input.kind) ? begunMs.shift() : undefined;
    for (const { kind } of effects)
      if (kind === 'load' || kind === 'send-sync' || kind === 'call') begunMs.push(this.trueMs);
    return this.trueMs - (sinceMs ?? this.trueMs);
  }
}
