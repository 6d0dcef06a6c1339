// The writes that this node knows it is missing: a peer has sent a partial delta, or has shown a
// vector that is more than one delta ahead.
// Invariant: writes that a peer makes after it first showed its vector do not prolong a catch-up.
// Never here: whether the node serves meanwhile (core/gossip/readiness.ts).

import { vectorOf } from '../../crdt/replica.ts';
import {
  countWritesAhead,
  coversAll,
  EMPTY_VECTOR,
  joinVectors,
  type VersionVector,
} from '../../crdt/version-vector.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { Instant, Synced } from '../contract.ts';

/** A burst of writes also takes several deltas, so a younger backlog is not worth reporting. */
const OVERDUE_MS = 10_000;

interface Transfer {
  readonly startMonoMs: number;
  /** The vector that the peer first showed. Its requests have one, but partial deltas do not. */
  target: VersionVector | undefined;
  /** The position of the cursor. */
  received: VersionVector;
  /** The furthest writes that have arrived. Urgent records run ahead of the cursor. */
  furthest: VersionVector;
  progressMonoMs: number;
}

export class Backlog {
  readonly #deltaRecords: number;
  readonly #transfers = new Map<string, Transfer>();

  constructor(deltaRecords: number) {
    this.#deltaRecords = deltaRecords;
  }

  /** When the last transfer counts as stalled. */
  get stallMonoMs(): number {
    return Math.max(...[...this.#transfers.values()].map(stallMonoMs));
  }

  /** The peers whose transfers have not stalled. */
  sources(monoMs: number): readonly string[] {
    return [...this.#transfers].flatMap(([peer, each]) => (monoMs < stallMonoMs(each) ? peer : []));
  }

  isOverdue(monoMs: number): boolean {
    return [...this.#transfers.values()].some((each) => monoMs >= each.startMonoMs + OVERDUE_MS);
  }

  /** Takes in a sync message, after its delta was merged. */
  noteSync(node: Instant, synced: Synced): void {
    const { peer, endsSync, result } = synced;
    if (endsSync && result.gain?.isComplete) this.#transfers.delete(peer);
    else if (result.followUp === 'again') this.#noteMissing(node, synced);
    for (const [source, { target, furthest }] of this.#transfers) {
      // Another peer may have supplied the writes. A partial delta never ends its own transfer.
      const awaited = target ?? (source === peer ? undefined : furthest);
      if (awaited && coversAll(vectorOf(node.replica), awaited)) this.#transfers.delete(source);
    }
  }

  /** Forgets all other peers. */
  keep(peers: readonly string[]): void {
    for (const peer of this.#transfers.keys())
      if (!peers.includes(peer)) this.#transfers.delete(peer);
  }

  #noteMissing({ replica, now: { monoMs } }: Instant, { peer, endsSync, result }: Synced): void {
    const vector = vectorOf(replica);
    const pull = endsSync && result.gain ? replica.pulls.get(peer) : undefined;
    // A full sync is a repair, which runs in the background.
    const isPartial = pull !== undefined && !pull.everything;
    let transfer = this.#transfers.get(peer);
    if (transfer === undefined) {
      if (!isPartial && countWritesAhead(result.seen ?? vector, vector) <= this.#deltaRecords)
        return;
      transfer = {
        startMonoMs: monoMs,
        progressMonoMs: monoMs,
        target: undefined,
        received: EMPTY_VECTOR,
        furthest: EMPTY_VECTOR,
      };
      this.#transfers.set(peer, transfer);
    }
    transfer.target ??= result.seen;
    if (!isPartial) return;
    const { target, received } = transfer;
    const isPastTarget = target !== undefined && coversAll(joinVectors(vector, received), target);
    if (!isPastTarget || pull.scan?.done === false) transfer.progressMonoMs = monoMs;
    transfer.received = pull.cursor?.bulk ?? received;
    transfer.furthest = joinVectors(transfer.received, pull.cursor?.urgent ?? transfer.furthest);
  }
}

function stallMonoMs({ progressMonoMs }: Transfer): number {
  return progressMonoMs + LIMITS.downloadStallMs;
}
