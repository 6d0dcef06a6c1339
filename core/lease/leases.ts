// Who works on what. A node that validates a challenge or has a certificate made says so in the
// record itself, in its field `owner`: node, moment of the claim, epoch. Others leave the record
// alone while that lease is good, and one of them takes it over, in the next epoch, when it lapses.
//
// The owner counts `ttlMs` from its claim, and acts no longer. Everybody else counts a little more,
// from the moment at which this lease, in this version, was first seen here; so no clock is ever
// compared with another. Who takes over is settled by rendezvous hash over record and node: the
// first of the live nodes at once, each other a step later, so nothing hangs on one dead node.
// An owner that stops in order gives its lease back: then others take it over without waiting.
//
// Invariant: a lease saves work and excludes nobody: on two sides of a partition both take over,
// and records have to merge all the same.
//
// To measure it from outside: each version of a lease appears once in a persist of its owner. Its
// window ends `ttlMs` later on that owner's monotonic clock. A taking over is a persist whose
// `owner` has another epoch; the gap is its moment less the end of the window of the version that
// was replaced. A version the taker had not seen, such as a renewal behind a partition, has no gap.

import { stateOf } from '../crdt/columns.ts';
import type { Timestamp } from '../crdt/hlc.ts';
import { claim, type Lease, released, renewed } from '../crdt/lattice.ts';
import { keyText, nodeOf, type Record, type RecordKey } from '../crdt/record.ts';
import { toHex } from '../lib/bytes.ts';

/** A lease is good for so long, unless the configuration says otherwise (`ownership_ttl_secs`). */
export const OWNERSHIP_TTL_MS = 150_000;
/** Leases watched at once. Those beyond are found by the next sweep. */
export const MAX_WATCHED = 16_384;
/** Taken over in one go, and how soon the next ones follow. */
const BATCH = 256;
const BATCH_PAUSE_MS = 100;
/** How long each leaves a lease that was given back to those before it: all of them are there. */
const SHORT_STEP_MS = 1_000;
/** Others wait longer than the owner by one part in so many: clocks run at different rates. */
const RATE_MARGIN = 20;
/** Kinds of records that say who works on them. Records of others may say anything. */
const OWNED: ReadonlySet<string> = new Set(['authorization', 'order']);

export interface LeaseOptions {
  /** The id of this node. */
  readonly node: string;
  /** For how long a claim is good, ms. */
  readonly ttlMs: number;
  /** How long a node leaves to each that ranks before it, ms: more than a change takes to arrive. */
  readonly stepMs: number;
  readonly maxWatched?: number;
}

/** What a choice by rank needs: who else is there, and a hash. */
export interface Candidates {
  /** Ids of other nodes that have been heard of lately. */
  readonly live: readonly string[];
  readonly sha256: (text: string) => Uint8Array;
}

/** A record or what is to become of one. */
type Draft = Omit<Record, 'dot'>;

interface Watched {
  readonly key: RecordKey;
  /** Undefined: the work began before this node was in a cluster. */
  readonly lease: Lease | undefined;
  /** When it was first seen as it is. */
  readonly sinceMonoMs: number;
  /** When to look at it next; not before it has lapsed. */
  readonly lookMonoMs: number;
  /** This node does the work without a claim. */
  readonly isSeized?: true;
}

export class Leases {
  readonly #options: LeaseOptions;
  readonly #lapseMs: number;
  /** By the moment they were first seen: whatever changes goes to the end. */
  readonly #watched = new Map<string, Watched>();
  /** Those of them that were given back, and lapsed by that. */
  readonly #returned = new Set<string>();
  #nextMonoMs = Number.POSITIVE_INFINITY;
  #isIncomplete = false;

  constructor(options: LeaseOptions) {
    this.#options = options;
    this.#lapseMs = options.ttlMs + Math.ceil(options.ttlMs / RATE_MARGIN);
  }

  /** Leases of work under way, of whichever node. */
  get size(): number {
    return this.#watched.size;
  }

  /** When `lapsed` may have something to say. */
  get nextMonoMs(): number {
    return this.#nextMonoMs;
  }

  /** Says once whether there was no room for some: then work under way is to be observed again. */
  takeIncomplete(): boolean {
    const isIncomplete = this.#isIncomplete;
    this.#isIncomplete = false;
    return isIncomplete;
  }

  /** Sees a version of a record: a lease that changed is young again, work that ended is no more. */
  observe(record: Record, monoMs: number): void {
    const isWork = OWNED.has(record.kind) && stateOf(record) === 'processing';
    const isUnderWay = isWork || record.kind === 'lease';
    if (!isUnderWay && this.#watched.size === 0) return;
    const text = keyText(record);
    if (!isUnderWay) {
      this.#drop(text);
      return;
    }
    const before = this.#watched.get(text);
    const lease = ownerOf(record);
    if (before !== undefined && isSame(before.lease, lease)) return;
    this.#drop(text);
    if (this.#watched.size >= (this.#options.maxWatched ?? MAX_WATCHED)) {
      this.#isIncomplete = true;
      return;
    }
    const { kind, id } = record;
    const lookMonoMs = lease?.released ? monoMs : monoMs + this.#lapseMs;
    this.#watched.set(text, { key: { kind, id }, lease, sinceMonoMs: monoMs, lookMonoMs });
    if (lease?.released) this.#returned.add(text);
    this.#nextMonoMs = Math.min(this.#nextMonoMs, lookMonoMs);
  }

  /** The record has been removed. */
  forget(key: RecordKey): void {
    this.#drop(keyText(key));
  }

  #drop(text: string): void {
    this.#watched.delete(text);
    this.#returned.delete(text);
  }

  /**
   * This node does the work of a lapsed lease that nobody can claim any more. Others will do it too: a
   * lease saves work and excludes nobody.
   */
  seize(key: RecordKey, monoMs: number): void {
    const text = keyText(key);
    const watched = this.#watched.get(text)!;
    const lookMonoMs = monoMs + this.#lapseMs;
    this.#drop(text);
    this.#watched.set(text, { ...watched, sinceMonoMs: monoMs, lookMonoMs, isSeized: true });
  }

  /** The field of a record that this node begins to work on, or takes over. */
  claimed({ fields }: Draft, at: Timestamp): { readonly owner: Lease } {
    return { owner: claim(ownerOf({ fields }), at, this.#options.node) };
  }

  /** The field of a record that this node goes on working on after a start. */
  continued(record: Draft, at: Timestamp): { readonly owner: Lease } {
    const lease = ownerOf(record);
    const isOurs = lease?.node === this.#options.node && !lease.released;
    return isOurs ? { owner: renewed(lease) } : this.claimed(record, at);
  }

  /** What this node does for all, and orders that it works on: some of them, if there are many. */
  own(most: number): readonly RecordKey[] {
    const { node } = this.#options;
    const own = [...this.#watched.values()].filter(({ key, lease }) => {
      return lease?.node === node && !lease.released && key.kind !== 'authorization';
    });
    return own.slice(0, most).map(({ key }) => key);
  }

  /** The field of a record that this node leaves to others; undefined where it has nothing to leave. */
  returned(record: Draft): Lease | undefined {
    const lease = ownerOf(record);
    const isOurs = lease?.node === this.#options.node && !lease.released;
    return isOurs ? released(lease) : undefined;
  }

  /** Whether a record under way is this node's, whoever of its processes began. */
  isOwn(record: Record): boolean {
    const { origin } = record.dot;
    const writer = nodeOf(origin);
    return (ownerOf(record)?.node ?? writer) === this.#options.node;
  }

  /** Whether another node works on it. */
  isForeign(record: Draft): boolean {
    const lease = ownerOf(record);
    return lease !== undefined && lease.node !== this.#options.node;
  }

  /** Whether this node may still act on it: it owns it, and its time is not over. */
  isHeld(record: Draft, monoMs: number): boolean {
    const watched = this.#watched.get(keyText(record));
    const isOthers = this.isForeign(record) || ownerOf(record)?.released === true;
    if (isOthers && watched?.isSeized !== true) return false;
    return watched === undefined || monoMs < watched.sinceMonoMs + this.#options.ttlMs;
  }

  /** Whether a good part of its time is over, so that its owner should renew it. */
  isAging(record: Draft, monoMs: number): boolean {
    const watched = this.#watched.get(keyText(record));
    return watched !== undefined && monoMs >= watched.sinceMonoMs + this.#options.ttlMs / 3;
  }

  /** Whether its lease has lapsed; undefined or for how long it has not changed here, ms. */
  lapsedMs(record: Draft, monoMs: number): number | undefined {
    const watched = this.#watched.get(keyText(record));
    if (watched === undefined || !isSame(watched.lease, ownerOf(record))) return undefined;
    return monoMs >= this.#lapseOf(watched) ? monoMs - watched.sinceMonoMs : undefined;
  }

  /**
   * The records that this node has to take over now. Each is named again after a step, should
   * nothing have come of it.
   */
  lapsed(monoMs: number, candidates: Candidates): readonly RecordKey[] {
    if (monoMs < this.#nextMonoMs) return [];
    const { stepMs } = this.#options;
    const taken: RecordKey[] = [];
    let nextMonoMs = Number.POSITIVE_INFINITY;
    for (const [text, watched] of this.#inOrder()) {
      const lapseMonoMs = this.#lapseOf(watched);
      let { lookMonoMs } = watched;
      if (lookMonoMs <= monoMs) {
        const waitMs = this.#returned.has(text) ? SHORT_STEP_MS : stepMs;
        const turnMonoMs = lapseMonoMs + waitMs * this.#rank(text, watched, candidates);
        if (turnMonoMs > monoMs) {
          lookMonoMs = Math.min(turnMonoMs, monoMs + stepMs);
        } else if (taken.length < BATCH) {
          taken.push(watched.key);
          lookMonoMs = monoMs + stepMs;
        } else lookMonoMs = monoMs + BATCH_PAUSE_MS;
        this.#watched.set(text, { ...watched, lookMonoMs });
      }
      nextMonoMs = Math.min(nextMonoMs, lookMonoMs);
      // Those behind it were seen later, and none is looked at before it lapses.
      if (lapseMonoMs > monoMs) break;
    }
    this.#nextMonoMs = nextMonoMs;
    return taken;
  }

  /** By the moment at which they lapse. */
  *#inOrder(): Iterable<readonly [text: string, watched: Watched]> {
    for (const text of this.#returned) yield [text, this.#watched.get(text)!];
    yield* this.#watched;
  }

  #lapseOf({ lease, sinceMonoMs, isSeized }: Watched): number {
    return lease?.released && !isSeized ? sinceMonoMs : sinceMonoMs + this.#lapseMs;
  }

  /** How many of the live nodes come before this one for this record; who gives it back comes last. */
  #rank(record: string, { lease }: Watched, { live, sha256 }: Candidates): number {
    const { node: own } = this.#options;
    const leaver = lease?.released ? lease.node : undefined;
    const others = live.filter((node) => node !== own && node !== leaver);
    if (own === leaver) return others.length;
    const score = (node: string): string => toHex(sha256(`lease ${record} ${node}`));
    return others.filter((node) => score(node) < score(own)).length;
  }
}

/** The lease on a record, if it has one; a record of kind `lease` is nothing else. */
export function ownerOf({ fields }: Pick<Record, 'fields'>): Lease | undefined {
  return (fields['owner'] ?? fields['claim']) as Lease | undefined;
}

function isSame(a: Lease | undefined, b: Lease | undefined): boolean {
  return (
    a?.epoch === b?.epoch &&
    a?.claimedAt === b?.claimedAt &&
    a?.node === b?.node &&
    a?.released === b?.released &&
    a?.renewals === b?.renewals
  );
}
