// Reports damage and its repair as one incident: one error when it is found, however many peers and
// attempts it involves, and one line when the digests match again.
// Never here: finding the damage (repair.ts, maintenance.ts).

import type { JsonObject } from '../../lib/json.ts';
import type { Effects } from '../effects.ts';

/** An incident that is not over after this long is reported again. */
const REMINDER_MS = 3_600_000;

export class Divergences {
  readonly #isUp: (peer: string) => boolean;
  /** The peers whose digest differed at the last comparison. */
  readonly #peers = new Set<string>();
  /** When the open incident was last reported, if there is one. */
  #reportedMonoMs: number | undefined;

  constructor(isUp: (peer: string) => boolean) {
    this.#isUp = isUp;
  }

  /** The scrub has found rows missing. */
  lost(monoMs: number, out: Effects): void {
    this.#report(
      'database records are missing or corrupted; repairing from peers',
      {},
      monoMs,
      out,
    );
  }

  /** A peer has our vector but another digest. */
  differs(peer: string, monoMs: number, out: Effects): void {
    if (this.#peers.has(peer) && !this.#isDue(monoMs)) return;
    this.#peers.add(peer);
    this.#report('replicas have diverged; starting a repair', { peer }, monoMs, out);
  }

  /** A peer has our digest. Those that have gone are not waited for. */
  agrees(peer: string, out: Effects): void {
    const didDiffer = this.#peers.size > 0;
    this.#peers.delete(peer);
    if ([...this.#peers].some(this.#isUp)) return;
    if (didDiffer) out.log('info', 'repair complete; the replicas match again');
    this.#peers.clear();
    this.#reportedMonoMs = undefined;
  }

  #isDue(monoMs: number): boolean {
    return monoMs >= (this.#reportedMonoMs ?? Number.NEGATIVE_INFINITY) + REMINDER_MS;
  }

  #report(message: string, fields: JsonObject, monoMs: number, out: Effects): void {
    const isDue = this.#isDue(monoMs);
    if (isDue) this.#reportedMonoMs = monoMs;
    out.log(isDue ? 'error' : 'info', message, fields);
  }
}
