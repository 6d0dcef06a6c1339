// What a node has seen of the processes that run under each peer's ID. It reports that to a process
// that suspects a copy of itself, which then decides whether to yield (duplicates.ts).
// Invariant: a report has only durations on this node's monotonic clock, so no two clocks are compared.

import { count, flag, id, list, object, type Shape } from '../../crdt/shape.ts';
import { putLatest } from '../../lib/bounded-map.ts';

/** One process, as a peer has seen it. */
export type Sighting = {
  /** Its boot ID. */
  readonly process: string;
  /** The time since its first message, or since it yielded or resumed. */
  readonly ageMs: number;
  /** The time since its last message. */
  readonly silentMs: number;
  /** It answers the peer's calls. */
  readonly isCalled: boolean;
  readonly hasYielded: boolean;
};

export const isSightings: Shape<readonly Sighting[]> = list(
  object({ process: id, ageMs: count, silentMs: count, isCalled: flag, hasYielded: flag }),
);

/** A process that has ended can seem to run for this long, because its last messages may be late. */
export const LATE_MS = 5_000;
/** A process that has yielded calls more often than this, unless it or the network is down. */
export const RECENT_MS = 10_000;
/** Per node. The ones that have been silent for longest make room. */
const MAX_PROCESSES = 4;
/** Failed calls in a row, after which a process no longer counts as called. */
const MAX_FAILURES = 3;

interface Entry {
  readonly firstMonoMs: number;
  readonly hasYielded: boolean;
  lastMonoMs: number;
  /** Where it has answered, until calls there keep failing or another process answers them. */
  called?: { readonly url: string; failures: number } | undefined;
}

export class Sightings {
  readonly #monoMs: () => number;
  /** By node ID, and then by process, in the order of their last messages. */
  readonly #nodes = new Map<string, Map<string, Entry>>();

  constructor(monoMs: () => number) {
    this.#monoMs = monoMs;
  }

  noteRequest(node: string, process: string, hasYielded = false): void {
    this.#note(node, process, hasYielded);
  }

  /** Notes an authenticated response to our own call at `url`. */
  noteResponse(node: string, process: string, url: string): void {
    for (const entry of this.#calledAt(url)) entry.called = undefined;
    this.#note(node, process, false).called = { url, failures: 0 };
  }

  noteFailure(url: string): void {
    for (const entry of this.#calledAt(url))
      if (++entry.called!.failures === MAX_FAILURES) entry.called = undefined;
  }

  /** The processes of a node, starting with the one that was heard from last. */
  of(node: string): readonly Sighting[] {
    const monoMs = this.#monoMs();
    return [...(this.#nodes.get(node) ?? [])].reverse().map(([process, entry]) => ({
      process,
      ageMs: Math.floor(monoMs - entry.firstMonoMs),
      silentMs: Math.floor(monoMs - entry.lastMonoMs),
      isCalled: entry.called !== undefined,
      hasYielded: entry.hasYielded,
    }));
  }

  /** Whether a process of this node is running, and has yielded or has run next to a later one. */
  hasCopy(node: string): boolean {
    const all = this.of(node);
    return all.some((one) => {
      if (one.silentMs >= RECENT_MS) return false;
      const later = all.filter(({ ageMs }) => ageMs < one.ageMs);
      return one.hasYielded || later.some(({ ageMs }) => ageMs - one.silentMs >= LATE_MS);
    });
  }

  /** Forgets all other nodes. */
  keep(members: ReadonlyMap<string, unknown>): void {
    for (const node of this.#nodes.keys()) if (!members.has(node)) this.#nodes.delete(node);
  }

  #calledAt(url: string): readonly Entry[] {
    const all = [...this.#nodes.values()].flatMap((entries) => [...entries.values()]);
    return all.filter(({ called }) => called?.url === url);
  }

  #note(node: string, process: string, hasYielded: boolean): Entry {
    const monoMs = this.#monoMs();
    const entries = this.#nodes.getOrInsertComputed(node, () => new Map());
    let entry = entries.get(process);
    // If we missed the calls of the copy that has yielded, we may have missed the other's too.
    const hasGap = hasYielded && monoMs - (entry?.lastMonoMs ?? monoMs) >= RECENT_MS;
    if (entry?.hasYielded !== hasYielded || hasGap)
      entry = { firstMonoMs: monoMs, lastMonoMs: monoMs, hasYielded };
    entry.lastMonoMs = monoMs;
    putLatest(entries, process, entry, MAX_PROCESSES);
    return entry;
  }
}

/** Whether a peer prefers `one`: the process that it calls, or else the one that it has known longer. */
export function outranks(one: Sighting, other: Sighting): boolean {
  if (one.isCalled !== other.isCalled) return one.isCalled;
  return one.ageMs === other.ageMs ? one.process < other.process : one.ageMs > other.ageMs;
}
