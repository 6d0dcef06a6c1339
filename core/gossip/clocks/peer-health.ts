// Tracks the clocks of peers, and decides whether this node's own clock is wrong. Such a node would
// issue certificates with the wrong validity, so it leaves its clients to a peer if one can serve.
// A gap to a peer's clock matters if it is large, or if syncs fail because of it. Ours is then the
// wrong clock if more nodes agree with the peer's. In a tie, as between two nodes, it is the clock
// that jumped. A node without its signer also learns here whether a peer can serve instead.
// Invariant: a node whose clock agrees with a majority of the nodes that it has heard is never at
// fault. A node stops only for a peer that is ready and has no such doubt, so two never both stop.

import { type Explanation, explanationText } from '../../lib/explanation.ts';
import { LIMITS } from '../../lib/limits.ts';
import { formatOffset, type Now } from '../../lib/time.ts';
import type { NetworkInput } from '../contract.ts';
import { isLargeGap } from './clock-jumps.ts';

/** A peer's time may be known to the second only, so a smaller gap is noise. */
const MIN_GAP_MS = 2_000;
/** When a smaller gap is judged, clocks agree if they are this close and within a third of it. */
const AGREEMENT_MS = 30_000;
/** The least time between two measurements that a suspicion causes. */
const MEASURE_PAUSE_MS = 1_000;

/** Who started a sync: this node or the peer. A limit may reject only one of the two. */
export type Direction = 'outgoing' | 'incoming';

/** What a node knows of its clock without its peers (core/runtime/clock-guard.ts). */
export type OwnClock = 'steady' | 'doubted' | 'confirmed';

export interface LocalState {
  ownClock(): OwnClock;
  isReady(): boolean;
}

/** A node's suspicion that its own clock is wrong. */
export interface ClockVerdict {
  readonly error: string;
  /** The parts of `error`, if it stops the node. */
  readonly explanation?: Explanation;
  /**
   * `stop`: a peer can serve instead. `hold`: one could before our clock jumped, but its clock may
   * have jumped too, so this node refuses clients and stays ready until it has asked. `serve`: no
   * peer can.
   */
  readonly action: 'stop' | 'hold' | 'serve';
}

/** Why the node must sign nothing; undefined if it may. */
export function clockErrorOf(verdict: ClockVerdict | undefined): string | undefined {
  return verdict?.action === 'serve' ? undefined : verdict?.error;
}

/** Wall clocks are kept as offsets from our monotonic clock, so that a jump shows as a change. */
interface Peer {
  url: string | undefined;
  /** When its clock was last measured. */
  monoMs: number;
  theirOffsetMs: number;
  /** Our own offset when the peer's was measured. */
  ownOffsetMs: number;
  /** The jump that opened the current gap, if we saw one. */
  jump: { readonly by: 'us' | 'peer'; readonly ms: number } | undefined;
  /** The peer says that it saw our clock jump. We cannot have seen that if we have restarted. */
  isBlamingUs: boolean;
  /** It has said that it is ready, and does not suspect its own clock. */
  canServe: boolean;
  /** Since when a sync with it has been overdue or failing. */
  silentSinceMonoMs: number | undefined;
  /** How our calls to it end. `one-way`: they fail, and it has called us since. */
  calls: 'answered' | 'failing' | 'one-way';
  /** The directions in which the last sync failed because of its timestamp. */
  readonly rejected: Set<Direction>;
}

export class PeerHealth {
  readonly #peers = new Map<string, Peer>();
  /** Our offset at the last contact. A node that was cut off is judged by it until the next one. */
  #ownOffsetMs = 0;
  readonly #local: LocalState;
  #measureMonoMs = 0;
  /** Since when this node has been without its signer. */
  #signerLostMonoMs: number | undefined;

  constructor(local: LocalState = { ownClock: () => 'steady', isReady: () => true }) {
    this.#local = local;
  }

  /** A message has just arrived with the peer's time. `url`: the one that it advertises. */
  observe(name: string, theirMs: number, { wallMs, monoMs }: Now, url?: string): void {
    // Each URL has one vote, or a rebuilt node and its old identity would outvote this node.
    for (const [other, peer] of this.#peers)
      if (url !== undefined && peer.url === url && other !== name) this.#peers.delete(other);
    const offsets = { monoMs, theirOffsetMs: theirMs - monoMs, ownOffsetMs: wallMs - monoMs };
    this.#ownOffsetMs = offsets.ownOffsetMs;
    const peer = this.#peers.get(name);
    if (peer === undefined) {
      this.#peers.set(name, {
        ...offsets,
        url,
        jump: undefined,
        isBlamingUs: false,
        canServe: true,
        silentSinceMonoMs: undefined,
        calls: 'answered',
        rejected: new Set(),
      });
      return;
    }
    if (hasNarrowed(peer, offsets.theirOffsetMs - offsets.ownOffsetMs)) peer.rejected.clear();
    Object.assign(peer, offsets, {
      url,
      jump: jumpOf(peer, offsets),
      silentSinceMonoMs: undefined,
    });
  }

  /** Notes whether the timestamps of a sync passed the checks of both sides. */
  checked(name: string, direction: Direction, isAccepted: boolean): void {
    const rejected = this.#peers.get(name)?.rejected;
    if (!isAccepted) rejected?.add(direction);
    // An outgoing sync has passed both checks: the peer's of our request, and ours of its response.
    else if (direction === 'outgoing') rejected?.clear();
    else rejected?.delete(direction);
  }

  /** Notes what a peer's request says about it. Call it after `observe`. */
  requested(name: string, canServe: boolean): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    peer.canServe = canServe;
    if (peer.calls === 'failing') peer.calls = 'one-way';
  }

  /** The same for its response, which also says whether it saw our clock jump. */
  responded(name: string, canServe: boolean, isBlamingUs: boolean): void {
    const peer = this.#peers.get(name);
    if (peer) Object.assign(peer, { canServe, isBlamingUs, calls: 'answered' });
  }

  /** A peer that does not respond is not cut off by a clock. Its clock still counts as a vote. */
  unreachable(name: string, monoMs: number): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    peer.rejected.clear();
    if (peer.calls === 'answered') peer.calls = 'failing';
    peer.silentSinceMonoMs ??= monoMs;
  }

  /** Forgets all other nodes. */
  keep(members: ReadonlySet<string>): void {
    for (const name of this.#peers.keys()) if (!members.has(name)) this.#peers.delete(name);
  }

  /** Whether to tell a peer that its clock has jumped away from ours. */
  hasJumped(name: string): boolean {
    return this.#peers.get(name)?.jump?.by === 'peer';
  }

  /** How far each peer is ahead of us, in whole seconds. */
  skewSecs({ wallMs, monoMs }: Now): ReadonlyMap<string, number> {
    const secs = (peer: Peer) => Math.round((peer.theirOffsetMs + monoMs - wallMs) / 1000);
    return new Map([...this.#peers].map(([name, peer]) => [name, secs(peer)]));
  }

  /** The peers whose clocks were measured lately, and are far from ours. */
  skewedPeers({ wallMs, monoMs }: Now): readonly string[] {
    const isSkewed = (peer: Peer) =>
      monoMs - peer.monoMs < LIMITS.clockMemoryMs &&
      isLargeGap(peer.theirOffsetMs + monoMs - wallMs);
    return [...this.#peers].filter(([, peer]) => isSkewed(peer)).map(([name]) => name);
  }

  /** Undefined unless this node suspects its own clock. */
  verdict(now: Now): ClockVerdict | undefined {
    let verdict: ClockVerdict | undefined;
    for (const peer of this.#peers.values()) {
      const explanation = this.#errorAgainst(peer, now);
      if (explanation === undefined || now.monoMs - peer.monoMs >= LIMITS.clockMemoryMs) continue;
      const error = explanationText(explanation);
      const isCurrent = !isLargeGap(now.wallMs - now.monoMs - peer.ownOffsetMs);
      const canServe = peer.canServe && isReachable(peer, now.monoMs);
      if (canServe && (isCurrent || this.#isCutOff(peer)))
        return { error, explanation, action: 'stop' };
      if (verdict?.action !== 'hold') verdict = { error, action: canServe ? 'hold' : 'serve' };
    }
    return verdict;
  }

  /** What to tell peers: whether this node could take over their clients. */
  canServe(now: Now): boolean {
    return this.verdict(now) === undefined && this.#local.isReady();
  }

  noteSigner(isAvailable: boolean, monoMs: number): void {
    this.#signerLostMonoMs = isAvailable ? undefined : (this.#signerLostMonoMs ?? monoMs);
  }

  /** Whether a peer has said that it is ready since we lost our signer, which it may share. */
  canPeerIssue(monoMs: number): boolean {
    const sinceMonoMs = this.#signerLostMonoMs ?? Number.POSITIVE_INFINITY;
    return [...this.#peers.values()].some((peer) => {
      return peer.monoMs > sinceMonoMs && peer.canServe && isReachable(peer, monoMs);
    });
  }

  /** The input that starts a sync with all peers, if a decision needs their latest state now. */
  takeProbe(now: Now): NetworkInput | undefined {
    if (now.monoMs < this.#measureMonoMs) return undefined;
    const verdict = this.verdict(now);
    if (verdict === undefined && this.#signerLostMonoMs === undefined) return undefined;
    this.#measureMonoMs = now.monoMs + MEASURE_PAUSE_MS;
    for (const peer of this.#peers.values()) peer.silentSinceMonoMs ??= now.monoMs;
    return { kind: 'probe-peers', hasStopped: verdict?.action === 'stop' };
  }

  #errorAgainst(peer: Peer, { wallMs, monoMs }: Now): Explanation | undefined {
    const isCutOff = this.#isCutOff(peer);
    const ownMs = isCutOff ? this.#ownOffsetMs : wallMs - monoMs;
    const gapMs = peer.theirOffsetMs - ownMs;
    const isLarge = isLargeGap(gapMs);
    if (!isCutOff && !isLarge) return undefined;
    const own = this.#local.ownClock();
    if (own === 'confirmed') return undefined;
    const radiusMs = isLarge ? LIMITS.clockGapMs : Math.min(AGREEMENT_MS, Math.abs(gapMs) / 3);
    const theirs = this.#countNear(peer.theirOffsetMs, radiusMs);
    const ours = this.#countNear(ownMs, radiusMs) + 1;
    const jump = jumpOf(peer, { theirOffsetMs: peer.theirOffsetMs, ownOffsetMs: ownMs });
    const isOurJump = own === 'doubted' || (jump ? jump.by === 'us' : peer.isBlamingUs);
    const isAtFault = theirs > ours || (theirs === ours && isOurJump);
    return isAtFault ? describe(gapMs, theirs, isCutOff) : undefined;
  }

  #isCutOff(peer: Peer): boolean {
    const gapMs = peer.theirOffsetMs - this.#ownOffsetMs;
    return peer.rejected.size > 0 && Math.abs(gapMs) >= MIN_GAP_MS && !hasNarrowed(peer, gapMs);
  }

  #countNear(offsetMs: number, radiusMs: number): number {
    const peers = [...this.#peers.values()];
    return peers.filter((peer) => Math.abs(peer.theirOffsetMs - offsetMs) <= radiusMs).length;
  }
}

/** One lost call proves nothing. Behind a one-way firewall, only the peer's own calls do. */
function isReachable(peer: Peer, monoMs: number): boolean {
  const silentMs = monoMs - (peer.silentSinceMonoMs ?? monoMs);
  return silentMs < (peer.calls === 'one-way' ? LIMITS.recentlyGoneMs : LIMITS.directSyncMs);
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

function describe(gapMs: number, peers: number, isCutOff: boolean): Explanation {
  const amount = formatOffset(gapMs);
  const where = gapMs > 0 ? 'behind' : 'ahead of';
  const whom = peers === 1 ? 'another node' : `${peers} other nodes`;
  const effect = isCutOff ? ', so it cannot sync' : '';
  return {
    problem: `this node's clock is wrong: ${amount} ${where} ${whom}${effect}`,
    fix: 'correct it',
  };
}
