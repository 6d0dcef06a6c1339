// Decides whether this node's own clock has cut it off from its peers. A rejected timestamp only
// shows that two clocks differ. Ours is the wrong one if more nodes agree with the peer's clock
// than with ours. In an even split, as between two nodes, it is the clock that jumped.
// Invariant: a node whose clock agrees with a majority of the nodes that it has heard is never at
// fault, and neither is one that has seen the other clock jump in an even split.

import type { Now } from '../../lib/time.ts';

/** A peer's time may be known to the second only, so a smaller gap is noise. */
const MIN_GAP_MS = 2_000;
/** Clocks agree if they are this close, and within a third of the gap that is being judged. */
const AGREEMENT_MS = 30_000;

/** Who started a sync: this node or the peer. A limit may reject only one of the two. */
export type Direction = 'outgoing' | 'incoming';

/** Wall clocks are kept as offsets from our monotonic clock, so that a jump shows as a change. */
interface Peer {
  theirOffsetMs: number;
  /** Our own offset when the peer's was measured. */
  ownOffsetMs: number;
  /** The jump that opened the current gap, if we saw one. */
  jump: { readonly by: 'us' | 'peer'; readonly ms: number } | undefined;
  /** The peer says that it saw our clock jump. We cannot have seen that if we have restarted. */
  isBlamingUs: boolean;
  /** The directions in which the last sync failed because of its timestamp. */
  readonly rejected: Set<Direction>;
}

export class ClockCutoff {
  readonly #peers = new Map<string, Peer>();
  /** Our offset at the last contact. After a correction, the verdict stands until the next one. */
  #ownOffsetMs = 0;

  /** A message has just arrived with the peer's time. */
  observe(name: string, theirMs: number, { wallMs, monoMs }: Now): void {
    const offsets = { theirOffsetMs: theirMs - monoMs, ownOffsetMs: wallMs - monoMs };
    this.#ownOffsetMs = offsets.ownOffsetMs;
    const peer = this.#peers.get(name);
    if (peer === undefined) {
      const rejected = new Set<Direction>();
      this.#peers.set(name, { ...offsets, jump: undefined, isBlamingUs: false, rejected });
      return;
    }
    if (hasNarrowed(peer, offsets.theirOffsetMs - offsets.ownOffsetMs)) peer.rejected.clear();
    Object.assign(peer, offsets, { jump: jumpOf(peer, offsets) });
  }

  /** Notes whether the timestamps of a sync passed the checks of both sides. */
  checked(name: string, direction: Direction, isAccepted: boolean): void {
    const rejected = this.#peers.get(name)?.rejected;
    if (!isAccepted) rejected?.add(direction);
    // An outgoing sync has passed both checks: the peer's of our request, and ours of its response.
    else if (direction === 'outgoing') rejected?.clear();
    else rejected?.delete(direction);
  }

  /** Notes whether a peer's response says that it saw our clock jump. */
  blamed(name: string, isBlamingUs: boolean): void {
    const peer = this.#peers.get(name);
    if (peer !== undefined) peer.isBlamingUs = isBlamingUs;
  }

  /** A peer that does not respond is not cut off by a clock. Its clock still counts as a vote. */
  unreachable(name: string): void {
    this.#peers.get(name)?.rejected.clear();
  }

  /** Forgets all other nodes. */
  keep(members: ReadonlySet<string>): void {
    for (const name of this.#peers.keys()) if (!members.has(name)) this.#peers.delete(name);
  }

  /** Whether to tell a peer that its clock has jumped away from ours. */
  hasJumped(name: string): boolean {
    return this.#peers.get(name)?.jump?.by === 'peer';
  }

  /** Why this node must not serve clients, if its own clock has cut it off. */
  get fault(): string | undefined {
    const gapsMs = [...this.#peers.values()].map((peer) => peer.theirOffsetMs - this.#ownOffsetMs);
    for (const peer of this.#peers.values()) {
      const gapMs = peer.theirOffsetMs - this.#ownOffsetMs;
      if (peer.rejected.size === 0 || Math.abs(gapMs) < MIN_GAP_MS || hasNarrowed(peer, gapMs))
        continue;
      const radiusMs = Math.min(AGREEMENT_MS, Math.abs(gapMs) / 3);
      const near = (ms: number) => gapsMs.filter((each) => Math.abs(each - ms) <= radiusMs).length;
      const [theirs, ours] = [near(gapMs), near(0) + 1];
      const isEvenSplit = theirs === ours && theirs + ours === gapsMs.length + 1;
      const isOurJump = peer.jump === undefined ? peer.isBlamingUs : peer.jump.by === 'us';
      if (theirs > ours || (isEvenSplit && isOurJump)) return describe(gapMs, theirs);
    }
    return undefined;
  }
}

/** A clock has been corrected since the last measurement, so its rejections are out of date. */
function hasNarrowed({ theirOffsetMs, ownOffsetMs }: Peer, gapMs: number): boolean {
  return Math.abs(gapMs) < Math.abs(theirOffsetMs - ownOffsetMs) / 2;
}

/**
 * A jump explains a gap if it at least doubled it between two measurements, and one clock moved
 * more than twice as far as the other. So neither drift nor a step toward the other clock counts.
 */
function jumpOf(before: Peer, after: Pick<Peer, 'theirOffsetMs' | 'ownOffsetMs'>): Peer['jump'] {
  const gapMs = Math.abs(after.theirOffsetMs - after.ownOffsetMs);
  if (gapMs < MIN_GAP_MS) return undefined;
  if (gapMs <= 2 * Math.abs(before.theirOffsetMs - before.ownOffsetMs)) {
    const { jump } = before;
    return jump !== undefined && gapMs > jump.ms / 2 && gapMs < jump.ms * 2 ? jump : undefined;
  }
  const ownMs = Math.abs(after.ownOffsetMs - before.ownOffsetMs);
  const theirMs = Math.abs(after.theirOffsetMs - before.theirOffsetMs);
  if (ownMs > 2 * theirMs) return { by: 'us', ms: gapMs };
  return theirMs > 2 * ownMs ? { by: 'peer', ms: gapMs } : undefined;
}

function describe(gapMs: number, peers: number): string {
  const secs = Math.round(Math.abs(gapMs) / 1000);
  const amount = secs < 120 ? `${secs} seconds` : `${Math.round(secs / 60)} minutes`;
  const where = gapMs > 0 ? 'behind' : 'ahead of';
  const whom = peers === 1 ? 'another node' : `${peers} other nodes`;
  return `this node's clock is wrong: ${amount} ${where} ${whom}, so it cannot sync; correct it`;
}
