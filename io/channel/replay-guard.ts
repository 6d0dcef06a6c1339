// Replay and freshness checks for peer messages. The caller supplies the time.
// A message carries its sender's boot id and a sequence number. We keep a sliding window of numbers
// per boot (RFC 4303 §3.4.3) and a few boots per sender. When a boot is evicted, its latest issue
// time becomes a lower bound for unknown boots. So no number is accepted twice for one boot,
// regardless of clocks, and memory is bounded. Losing this state in a restart is safe, because
// messages also carry the recipient's boot id.

import type { ChannelLimits } from './channel.ts';
import { refuse } from './refusal.ts';

/** How far a message's number may lag behind the highest one seen. */
export const WINDOW = 1_024;
/** Boots remembered per sender. */
export const BOOTS = 16;

interface Boot {
  highest: number;
  /** One bit for each of the last WINDOW numbers, by number modulo WINDOW. */
  readonly seen: Uint8Array;
  latestIssueMs: number;
}

interface Sender {
  readonly boots: Map<string, Boot>;
  floorMs: number;
}

export class ReplayGuard {
  readonly #senders = new Map<string, Sender>();

  /**
   * Records a message and returns true if its number (starting at 1) is new for this boot.
   * `issueMs` roughly orders a sender's boots.
   */
  accept(sender: string, bootId: string, number: number, issueMs: number): boolean {
    const known = this.#senders.get(sender);
    const boot = known?.boots.get(bootId);
    if (boot === undefined) {
      if (number < 1 || (known !== undefined && issueMs <= known.floorMs)) return false;
      this.#admit(sender, bootId, issueMs);
      return this.accept(sender, bootId, number, issueMs);
    }
    if (!take(boot, number)) return false;
    boot.latestIssueMs = Math.max(boot.latestIssueMs, issueMs);
    return true;
  }

  /** Safe only for senders whose messages will never be accepted again. */
  forget(removed: Iterable<string>): void {
    for (const sender of removed) this.#senders.delete(sender);
  }

  #admit(name: string, bootId: string, issueMs: number): void {
    let sender = this.#senders.get(name);
    if (sender === undefined) {
      sender = { boots: new Map(), floorMs: Number.NEGATIVE_INFINITY };
      this.#senders.set(name, sender);
    }
    if (sender.boots.size >= BOOTS) {
      const [id, oldest] = [...sender.boots].reduce((a, b) =>
        b[1].latestIssueMs < a[1].latestIssueMs ? b : a,
      );
      sender.boots.delete(id);
      sender.floorMs = Math.max(sender.floorMs, oldest.latestIssueMs);
    }
    const seen = new Uint8Array(WINDOW / 8);
    sender.boots.set(bootId, { highest: 0, seen, latestIssueMs: issueMs });
  }
}

function take(boot: Boot, number: number): boolean {
  if (!Number.isSafeInteger(number) || number < 1 || number <= boot.highest - WINDOW) return false;
  if (number > boot.highest) {
    if (number - boot.highest >= WINDOW) boot.seen.fill(0);
    else for (let n = boot.highest + 1; n <= number; n++) mark(boot, n, false);
    boot.highest = number;
  } else if ((boot.seen[(number % WINDOW) >> 3]! & (1 << (number & 7))) !== 0) return false;
  mark(boot, number, true);
  return true;
}

function mark({ seen }: Boot, number: number, on: boolean): void {
  const at = (number % WINDOW) >> 3;
  const bit = 1 << (number & 7);
  seen[at] = on ? seen[at]! | bit : seen[at]! & ~bit;
}

export type FreshnessLimits = Pick<ChannelLimits, 'skewToleranceMs' | 'maxAgeMs'>;

/** Both times are wall-clock Unix ms. Fails with `freshness`. */
export function requireFresh(issueMs: number, nowMs: number, limits: FreshnessLimits): void {
  const { skewToleranceMs, maxAgeMs } = limits;
  const ageMs = nowMs - issueMs;
  const isFresh = -ageMs <= skewToleranceMs && ageMs <= Math.min(skewToleranceMs, maxAgeMs);
  if (!isFresh) refuse('freshness', `issued ${Math.abs(ageMs)} ms ${ageMs < 0 ? 'ahead' : 'ago'}`);
}
