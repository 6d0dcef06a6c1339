// A new node's download: picks the one peer that it fetches from, and reports its progress.
// Invariant: other peers are held back only while the source keeps making progress.
// Never here: whether a transfer may resume (core/crdt/checkpoint.ts).

import type { ReplicaState } from '../../crdt/replica.ts';
import { countWrites, EMPTY_VECTOR } from '../../crdt/version-vector.ts';
import { assert } from '../../lib/assert.ts';
import { LIMITS } from '../../lib/limits.ts';
import { formatOffset } from '../../lib/time.ts';
import type { Instant } from '../contract.ts';
import type { Effects } from '../effects.ts';
import type { Rounds } from '../links/rounds.ts';
import type { Membership } from '../members/membership.ts';

const PAUSED = 'the download is paused, because its source is unreachable';
const DOWNLOADING = "downloading the cluster's data";
const LOG_INTERVAL_MS = 10_000;
/** A shorter measurement says too little about the rate. */
const MIN_MEASURED_MS = 2_000;
/** A peer replaces the source once it has sent this many times as much. The margin avoids flapping. */
const LEAD = 2;

/** How many writes a transfer had passed at some time. */
interface Sample {
  readonly writes: number;
  /** How many the peer had; 0 if unknown. */
  readonly total: number;
  readonly monoMs: number;
}

interface Source {
  readonly peer: string;
  readonly first: Sample;
  readonly last: Sample;
}

export class Download {
  readonly #membership: Membership;
  readonly #rounds: Rounds;
  #source: Source | undefined;
  /** The writes that each peer's transfer had passed at its last response. */
  readonly #writes = new Map<string, number>();
  #logMonoMs = 0;

  constructor(membership: Membership, rounds: Rounds) {
    this.#membership = membership;
    this.#rounds = rounds;
  }

  /** When the source counts as stalled. */
  get nextMonoMs(): number {
    return (this.#source?.last.monoMs ?? Number.POSITIVE_INFINITY) + LIMITS.downloadStallMs;
  }

  get isActive(): boolean {
    return this.#source !== undefined;
  }

  get source(): string | undefined {
    return this.#source?.peer;
  }

  /** The progress in words; undefined while there is no source. */
  get progress(): string | undefined {
    if (this.#source === undefined) return undefined;
    return this.#rounds.links.to(this.#source.peer).isUp() ? describe(this.#source) : PAUSED;
  }

  /** Notes a response from an established peer. */
  received({ replica, now: { monoMs } }: Instant, peer: string, out: Effects): void {
    if (replica.isEstablished) return;
    const { checkpoint } = replica.pulls.get(peer)?.cursor ?? {};
    const total =
      checkpoint?.total ?? countWrites(this.#rounds.links.to(peer).seen ?? EMPTY_VECTOR);
    const last = { writes: writesFrom(replica, peer), total, monoMs };
    const gained = last.writes - (this.#writes.get(peer) ?? 0);
    this.#writes.set(peer, last.writes);
    if (this.#source?.peer === peer) {
      // A source that has started over has no advantage over the others.
      if (gained < 0) this.#release();
      if (gained > 0) this.#source = { ...this.#source, last };
    } else if (this.#source === undefined ? gained > 0 : this.#isPreferred(replica, peer)) {
      this.#source = { peer, first: last, last };
      out.mark('a new node chose its source');
      // If our own network was down, an earlier source is back as well.
      this.#rounds.links.retryUnreachable();
    }
    if (this.#source?.peer !== peer) return;
    this.#rounds.restrict(this.#rounds.peers.filter((each) => this.#isPreferred(replica, each)));
    if (monoMs < this.#logMonoMs) return;
    this.#logMonoMs = monoMs + LOG_INTERVAL_MS;
    out.log('info', describe(this.#source), { peer: this.#membership.urlOf(peer) });
  }

  /** Ends the download if it is complete, and gives up a source that has stalled. */
  check({ replica, now }: Instant, out: Effects): void {
    assert(
      this.isActive === this.#rounds.isRestricted,
      'syncs must be restricted if and only if a download has a source',
    );
    if (this.#source === undefined) return;
    if (!replica.isEstablished) {
      if (now.monoMs < this.nextMonoMs) return;
      out.mark('a download stalled');
      out.log('warn', 'download stalled; trying all peers', { peer: this.#source.peer });
    }
    this.#release();
  }

  /** True for the source, and for an earlier one that would replace it if it came back. */
  #isPreferred(replica: ReplicaState, peer: string): boolean {
    const source = this.#source;
    if (source === undefined) return false;
    return peer === source.peer || writesFrom(replica, peer) > LEAD * source.last.writes;
  }

  #release(): void {
    this.#source = undefined;
    this.#rounds.restrict(undefined);
  }
}

function writesFrom({ pulls }: ReplicaState, peer: string): number {
  return countWrites(pulls.get(peer)?.cursor?.bulk ?? EMPTY_VECTOR);
}

function describe({ first, last }: Source): string {
  if (last.total === 0) return DOWNLOADING;
  const total = Math.max(last.total, last.writes + 1);
  const done = `${DOWNLOADING}: ${Math.floor((100 * last.writes) / total)}%`;
  const measuredMs = last.monoMs - first.monoMs;
  if (measuredMs < MIN_MEASURED_MS) return done;
  assert(last.writes > first.writes, 'a later sample of a download must have more writes');
  const leftMs = (measuredMs * (total - last.writes)) / (last.writes - first.writes);
  return `${done}, about ${formatOffset(Math.max(leftMs, 1000))} left`;
}
