// Which of two running copies of one node serves: the one that the peers sync with.
//
// A descriptor of this node that is not ours may come from a process that has ended, as after a move
// or a restore. So it only starts an *inquiry*: repeated handshakes with the URL in it and with
// every peer, which reports the processes that it has seen under our ID (sightings.ts). This process
// yields if
//
// 1. most of the peers that see both prefer the other,
// 2. no peer sees both or vouches for us, and the other answers our handshakes at our own URL, or
//    with a later descriptor while no peer has called us, or
// 3. no peer sees both, and the other keeps overtaking our key (core/features/cluster/key-rotator.ts).
//
// The copy that stays renews its key, so that it has the later descriptor, which peers keep.
// Invariant: a copy that has yielded sends only inquiries. It resumes once all its peers have
// stopped hearing from the other, because one that is cut off may still vote with it.

import { assert } from '../../lib/assert.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { NodeDescriptor } from './descriptor.ts';
import { LATE_MS, outranks, RECENT_MS, type Sighting } from './sightings.ts';

/** Part of the protocol: released nodes recognize this text in a 503 response. */
export const DUPLICATE_REASON = 'another copy of this node is running';

export const DUPLICATE_FIX: string =
  "if this host is a clone, or has another node's backup, leave the other copy running, and give " +
  'this one its own gossip URL and an empty database. Otherwise stop the other copy, and restart ' +
  'this one unless it resumes within a minute. Either way, keep this database, which may have ' +
  'writes that no peer has';

/** What the sender of an inquiry says about itself. */
export type InquiryRole = 'active' | 'yielded';

/** What a decision needs to know about the rest of the node. */
export interface Situation {
  readonly monoMs: number;
  /** The URL of each peer, by ID. */
  readonly peers: ReadonlyMap<string, string>;
  /** The configured and discovered URLs. */
  readonly listed: readonly string[];
  readonly rotationMs: number;
  /** Peers start syncs with this process. */
  readonly isCalled: boolean;
}

export const INQUIRY_EVERY_MS = 2_000;
/** How long a decision waits for a handshake that hangs. */
const RESPONSE_WAIT_MS = 3_000;
/** How long the peers get to call or answer this process, before it yields on weaker evidence. */
const GRACE_MS = 10_000;
/** A restored backup needs one renewal. Two copies that no peer sees would renew in turn forever. */
const MAX_RENEWALS = 2;
const RENEWAL_WINDOW_MS = 600_000;

/** A peer's sightings of this process, and of the others that it still hears from. */
interface View {
  readonly own: Sighting;
  readonly others: readonly Sighting[];
}

/** A peer's sightings of this process and of one copy. */
interface Pair {
  readonly own: Sighting;
  readonly other: Sighting;
}

interface Inquiry {
  /** Where the other copy says that it is. */
  url: string;
  /** Undefined until the first handshakes are sent. */
  sinceMonoMs?: number;
  /** By peer ID. */
  readonly reports: Map<string, { sightings: readonly Sighting[]; monoMs: number }>;
  /** The URLs at which a handshake has ended. */
  readonly ended: Set<string>;
  /** When the other copy last answered us, and whether that was at our own URL. */
  met?: { readonly monoMs: number; readonly isAtOwnUrl: boolean };
  mayRenew?: boolean;
}

export class Duplicates {
  #inquiry: Inquiry | undefined;
  #hasYielded = false;
  #hasResumed = false;
  #hasNews = false;
  #sendMonoMs = 0;
  /** When this process renewed its key although no peer had seen a copy. */
  #renewalsMonoMs: readonly number[] = [];
  #isCopySeen = false;
  /** A later key is known, and this process wants to overtake it. */
  #isOutdated = false;

  get hasYielded(): boolean {
    return this.#hasYielded;
  }

  /** Whether this process has ever resumed. */
  get hasResumed(): boolean {
    return this.#hasResumed;
  }

  /** Where the other copy says that it is, during an inquiry. */
  get url(): string | undefined {
    return this.#inquiry?.url;
  }

  /** False while a new key might take the peers away from a copy that they sync with. */
  get mayRenew(): boolean {
    return this.#inquiry === undefined || this.#inquiry.mayRenew === true;
  }

  /** A copy has answered this process, and no peer has taken this one's side yet. */
  get isInDoubt(): boolean {
    return this.#inquiry?.met !== undefined && !this.mayRenew;
  }

  get nextMonoMs(): number {
    if (this.#inquiry === undefined) return Number.POSITIVE_INFINITY;
    return this.#hasNews ? 0 : this.#sendMonoMs;
  }

  /** Starts an inquiry, because a copy may be running at `url`. */
  suspect(url: string): void {
    this.#inquiry ??= newInquiry(url);
    this.#inquiry.url = url;
  }

  /** This process is about to replace its key, because `later` exists. */
  noteOutdated(later: NodeDescriptor, self: NodeDescriptor): void {
    // A node that was restored in place need not wait.
    if (later.url !== self.url || this.#renewalsMonoMs.length > 0) this.suspect(later.url);
    this.#isOutdated = true;
  }

  noteNewKey(monoMs: number): void {
    const isCounted = this.#isOutdated && !this.#isCopySeen;
    this.#isOutdated = false;
    if (!isCounted) return;
    this.#renewalsMonoMs = [...this.#renewalsMonoMs, monoMs].slice(-2 * MAX_RENEWALS);
  }

  /** A copy at `url` has answered our own handshake, so the two run at the same time. */
  noteCopy(url: string, isAtOwnUrl: boolean, monoMs: number): void {
    this.suspect(url);
    this.#inquiry!.met = { monoMs, isAtOwnUrl };
    this.noteEnded(url);
  }

  noteReport(peer: string, sightings: readonly Sighting[], monoMs: number): void {
    this.#inquiry?.reports.set(peer, { sightings, monoMs });
  }

  /** A handshake at `url` has completed or failed. */
  noteEnded(url: string): void {
    this.#inquiry?.ended.add(url);
    this.#hasNews = true;
  }

  /** Yields, resumes or ends the inquiry if the evidence allows, and returns the handshakes due. */
  tick(situation: Situation): readonly { readonly url: string; readonly inquiry: InquiryRole }[] {
    const { monoMs, peers, listed } = situation;
    this.#hasNews = false;
    if (this.#inquiry?.sinceMonoMs !== undefined) this.#decide(this.#inquiry, situation);
    assert(
      !this.#hasYielded || this.#inquiry !== undefined,
      'a node that has yielded must keep inquiring',
    );
    if (this.#inquiry === undefined || monoMs < this.#sendMonoMs) return [];
    this.#sendMonoMs = monoMs + INQUIRY_EVERY_MS;
    this.#inquiry.sinceMonoMs ??= monoMs;
    const inquiry = this.#hasYielded ? 'yielded' : 'active';
    // A node that has yielded gets no records, so its peers may have moved.
    const urls = new Set([
      ...peers.values(),
      ...(this.#hasYielded ? listed : []),
      this.#inquiry.url,
    ]);
    return [...urls].map((url) => ({ url, inquiry }));
  }

  #decide(inquiry: Inquiry, situation: Situation): void {
    const evidence = new Evidence(inquiry, situation);
    if (!evidence.isComplete) return;
    const verdict = this.#hasYielded ? judgeYielded(evidence) : this.#judge(inquiry, evidence);
    if (verdict === undefined) return;
    this.#hasYielded = verdict === 'yield';
    this.#inquiry = this.#hasYielded ? newInquiry(inquiry.url) : undefined;
    if (verdict !== 'resume') return;
    this.#hasResumed = true;
    this.#renewalsMonoMs = [];
    this.#isCopySeen = false;
  }

  /** `alone` ends the inquiry. */
  #judge(inquiry: Inquiry, evidence: Evidence): 'yield' | 'alone' | undefined {
    const { views, rivals, met, hasWaited, situation } = evidence;
    this.#isCopySeen = rivals.length > 0;
    if (this.#isCopySeen) {
      const contests = rivals.map((rival) => pairsOf(rival, views));
      inquiry.mayRenew = !contests.some((pairs) => isLost(pairs, false));
      // Even with proof that it runs, all peers need time to hear from it.
      const overlapMs = met === undefined ? LATE_MS : INQUIRY_EVERY_MS;
      const proven = contests.filter((pairs) => pairs.some((each) => overlapOf(each) >= overlapMs));
      return proven.some((pairs) => isLost(pairs, hasWaited)) ? 'yield' : undefined;
    }
    const { monoMs, peers, isCalled } = situation;
    const getsCalls = isCalled && !met?.isAtOwnUrl;
    const isVouchedFor = views.length > 0;
    inquiry.mayRenew = isVouchedFor;
    // If the peers that were calling this process are all silent, it waits for their return.
    if (met !== undefined && !isVouchedFor)
      return peers.size === 0 || (hasWaited && !getsCalls) ? 'yield' : undefined;
    const renewals = this.#renewalsMonoMs.filter((each) => monoMs - each < RENEWAL_WINDOW_MS);
    // The copy that the peers call outlasts one that they do not.
    if (this.#isOutdated && renewals.length >= (isCalled ? 2 : 1) * MAX_RENEWALS) return 'yield';
    return met === undefined ? 'alone' : undefined;
  }
}

/** What an inquiry has found so far, without what is too old to count. */
class Evidence {
  readonly situation: Situation;
  /** A process that has been silent for this long has ended, or is cut off. */
  readonly goneMs: number;
  readonly elapsedMs: number;
  readonly isComplete: boolean;
  readonly hasWaited: boolean;
  readonly met: Inquiry['met'];
  readonly views: readonly View[];
  /** The other processes that run and have not yielded. */
  readonly rivals: readonly string[];

  constructor({ url, sinceMonoMs, reports, ended, met }: Inquiry, situation: Situation) {
    const { monoMs, peers, rotationMs } = situation;
    this.situation = situation;
    this.goneMs = Math.max(RECENT_MS, LIMITS.silentTurns * rotationMs);
    this.elapsedMs = monoMs - sinceMonoMs!;
    this.isComplete =
      this.elapsedMs >= RESPONSE_WAIT_MS ||
      [url, ...peers.values()].every((each) => ended.has(each));
    this.hasWaited = this.elapsedMs >= GRACE_MS;
    this.met = met && monoMs - met.monoMs < RECENT_MS ? met : undefined;
    const recent = [...reports].filter(([peer, report]) => {
      return peers.has(peer) && monoMs - report.monoMs < RECENT_MS;
    });
    this.views = recent.flatMap(([, { sightings }]) => {
      const [own, ...others] = sightings;
      return own ? { own, others: others.filter(({ silentMs }) => silentMs < this.goneMs) } : [];
    });
    const active = this.views.flatMap(({ others }) => others.filter((each) => !each.hasYielded));
    this.rivals = [...new Set(active.map(({ process }) => process))];
  }
}

/** Whether `other` is this node at another URL, with the descriptor that peers would keep. */
export function supersedes(other: NodeDescriptor, self: NodeDescriptor): boolean {
  if (other.node !== self.node || other.url === self.url) return false;
  return other.madeMs === self.madeMs ? other.url < self.url : other.madeMs > self.madeMs;
}

function newInquiry(url: string): Inquiry {
  return { url, reports: new Map(), ended: new Set() };
}

function pairsOf(rival: string, views: readonly View[]): readonly Pair[] {
  return views.flatMap(({ own, others }) => {
    const other = others.find(({ process, hasYielded }) => process === rival && !hasYielded);
    return other ? { own, other } : [];
  });
}

/** Counts the peers. Those that call neither copy count last, and only with `countsAll`. */
function isLost(pairs: readonly Pair[], countsAll: boolean): boolean {
  const calling = pairs.filter(({ own, other }) => own.isCalled || other.isCalled);
  const voters = calling.length === 0 && countsAll ? pairs : calling;
  const [first] = voters;
  if (first === undefined) return false;
  const lead = 2 * voters.filter(({ own, other }) => outranks(other, own)).length - voters.length;
  return lead === 0 ? first.other.process < first.own.process : lead > 0;
}

/** For how many milliseconds a peer has seen both run. */
function overlapOf({ own, other }: Pair): number {
  return Math.min(own.ageMs, other.ageMs) - other.silentMs;
}

function judgeYielded(evidence: Evidence): 'resume' | undefined {
  const { views, rivals, met, goneMs, elapsedMs, situation } = evidence;
  if (rivals.length > 0 || met !== undefined || elapsedMs < goneMs) return undefined;
  // A peer that has just started has seen nothing.
  const agreeing = views.filter(({ own }) => own.hasYielded && own.ageMs >= goneMs);
  // If both copies have yielded, the one with the lower boot ID resumes.
  const waiting = agreeing.flatMap(({ own, others }) => {
    return others.filter(({ silentMs }) => silentMs < RECENT_MS).map((other) => ({ own, other }));
  });
  const isConfirmed =
    waiting.length === 0
      ? agreeing.length === situation.peers.size
      : waiting.every(({ own, other }) => own.process < other.process);
  return isConfirmed ? 'resume' : undefined;
}
