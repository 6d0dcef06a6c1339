// Catching up: a client may ask one node for what it has just made on another. So before a request is
// refused for want of something, or a key is bound that might be bound elsewhere, all reachable
// members are asked once, in a wave that serves every request which came before it began; then the
// request runs again.
// Invariant: at most one wave is under way, and two begin no closer than a pause: what strangers
// send costs one wave a pause, however much it is. An ask that was under way when a wave began does
// not count, for its answer may be older than what the client has seen.

import type { RecordKey } from '../crdt/record.ts';
import { LIMITS } from '../lib/limits.ts';
import type { Coverage } from './contract.ts';

interface Wave {
  readonly endMonoMs: number;
  /** Peers still to answer; true: the ask that counts has been sent. */
  readonly left: Map<string, boolean>;
  /** Of whom it leaves out nobody; `partial` once a peer has not answered, and will not. */
  asked: Coverage | 'partial';
}

/** What came of a wave. */
export interface Ended {
  /** What its requests wait for. */
  readonly key: RecordKey;
  /** Who has answered, and has nothing more for us. */
  readonly asked: Coverage | 'partial';
  /** Peers that kept it waiting to its end, but for those that did so the last time as well. */
  readonly late: readonly string[];
}

export class Barrier {
  #wave: Wave | undefined;
  /** The number of the wave under way, or of the last one. */
  #number = 0;
  #isWanted = false;
  #nextMonoMs = Number.NEGATIVE_INFINITY;
  /** Peers that kept the last wave waiting to its end. */
  #late: ReadonlySet<string> = new Set();

  /** When a wave has to begin or end. */
  get nextMonoMs(): number {
    if (this.#wave !== undefined) return this.#wave.endMonoMs;
    return this.#isWanted ? this.#nextMonoMs : Number.POSITIVE_INFINITY;
  }

  get nextKey(): RecordKey {
    return keyOf(this.#number + 1);
  }

  /** Asks for the next barrier to start as soon as it may. */
  enter(): void {
    this.#isWanted = true;
  }

  mayBegin(monoMs: number): boolean {
    return this.#wave === undefined && this.#isWanted && monoMs >= this.#nextMonoMs;
  }

  /** A wave begins. `peers`, all of `circle`, are to answer; `called` are those asked just now. */
  begin(
    monoMs: number,
    circle: Coverage,
    peers: readonly string[],
    called: readonly string[],
  ): void {
    const left = new Map(peers.map((peer) => [peer, called.includes(peer)]));
    this.#wave = { endMonoMs: monoMs + LIMITS.barrierMs, left, asked: circle };
    this.#number++;
    this.#isWanted = false;
    this.#nextMonoMs = monoMs + LIMITS.barrierPauseMs;
  }

  /**
   * A peer has answered; `isAll`: it has nothing more for us. False when the answer was to an ask
   * from before the wave, so that the peer has to be asked again.
   */
  answered(peer: string, isAll: boolean): boolean {
    const counts = this.#wave?.left.get(peer);
    if (counts === false) this.#wave!.left.set(peer, true);
    else if (isAll) this.#wave?.left.delete(peer);
    return counts !== false;
  }

  /** A peer will not answer. */
  failed(peer: string): void {
    if (this.#wave?.left.delete(peer)) this.#wave.asked = 'partial';
  }

  /** Once after each wave what came of it. */
  takeEnded(monoMs: number): Ended | undefined {
    if (this.#wave === undefined) return undefined;
    const { left, endMonoMs, asked } = this.#wave;
    if (left.size > 0 && monoMs < endMonoMs) return undefined;
    this.#wave = undefined;
    const late = [...left.keys()].filter((peer) => !this.#late.has(peer));
    this.#late = new Set(left.keys());
    return { key: keyOf(this.#number), asked: left.size === 0 ? asked : 'partial', late };
  }
}

/** Jobs wait for a wave as they wait for records; no record has this kind. */
function keyOf(wave: number): RecordKey {
  return { kind: 'catch-up', id: String(wave) };
}
