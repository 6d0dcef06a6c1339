// Replay protection for peer messages.
// A message carries its sender's boot id and a sequence number. We keep a sliding window of numbers
// (RFC 4303 §3.4.3) for a sender's most recently heard boots, and only the highest number for its
// other boots. No boot is forgotten, so no number is accepted twice, and no clock is involved.
// Losing this state in a restart is safe, because messages also carry the recipient's boot id.

import { refuse } from './refusal.ts';

/** How far a message's number may lag behind the highest one seen. */
export const WINDOW = 1_024;
/** Boots with a window, per sender. */
export const WINDOWS = 16;
/** Boots per sender, at about 100 bytes each. Further ones are rejected until we restart. */
export const MAX_BOOTS = 65_536;

interface Boot {
  highest: number;
  /** One bit for each of the last WINDOW numbers, by number modulo WINDOW. */
  readonly seen: Uint8Array;
}

interface Sender {
  /** Least recently heard first. */
  readonly recent: Map<string, Boot>;
  /** The highest number of each boot that has lost its window. */
  readonly retired: Map<string, number>;
}

export class ReplayGuard {
  readonly #senders = new Map<string, Sender>();

  /** Records a message. Fails with `replay` unless its number (from 1) is new for this boot. */
  accept(name: string, bootId: string, number: number): void {
    const sender = this.#senders.getOrInsertComputed(name, newSender);
    const { recent, retired } = sender;
    const boot = recent.get(bootId) ?? windowOf(sender, bootId);
    if (!take(boot, number)) refuse('replay', `number ${number}`);
    retired.delete(bootId);
    recent.delete(bootId);
    recent.set(bootId, boot);
    if (recent.size <= WINDOWS) return;
    const [oldestId, oldest] = recent.entries().next().value!;
    recent.delete(oldestId);
    retired.set(oldestId, oldest.highest);
  }

  /** Safe only for a sender whose messages will never be accepted again. */
  forget(sender: string): void {
    this.#senders.delete(sender);
  }
}

const newSender = (): Sender => ({ recent: new Map(), retired: new Map() });

/** A window for a new or retired boot, in which every number up to the highest counts as seen. */
function windowOf({ recent, retired }: Sender, bootId: string): Boot {
  const highest = retired.get(bootId);
  if (highest === undefined && recent.size + retired.size >= MAX_BOOTS) {
    refuse('replay', `the sender has restarted ${MAX_BOOTS} times; restart this node to accept it`);
  }
  return { highest: highest ?? 0, seen: new Uint8Array(WINDOW / 8).fill(0xff) };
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
