// Delta encoding of version vectors. A vector gains an entry with every restart in the cluster, so
// peers send a diff against a base vector that both have cached, identified by its hash (its
// "name"). Small vectors are sent whole. If the receiver lacks the base, because it restarted or
// evicted it, the request is sent again with whole vectors.
// Invariant: a name identifies the same vector on every node, forever. So the caches affect only
// the size of a message, never its meaning.

import type { VectorDecoder, VectorEncoder } from '../../crdt/delta.ts';
import { withEntries } from '../../crdt/overlay.ts';
import {
  type Difference,
  differences,
  differencesFromJson,
  MAX_ORIGINS,
  type VersionVector,
  vectorFromJson,
  vectorToJson,
} from '../../crdt/version-vector.ts';
import { assert } from '../../lib/assert.ts';
import { putLatest } from '../../lib/bounded-map.ts';
import { toBase64Url } from '../../lib/bytes.ts';
import type { Json } from '../../lib/json.ts';
import { LIMITS } from '../../lib/limits.ts';

type Sha256 = (text: string) => Uint8Array;

/**
 * Consecutive cache resets before we back off from a peer. After a restart, every exchange in
 * flight may cause one.
 */
export const MAX_RESENDS = 32;
const NAME_BYTES = 16;
const NAME = /^[A-Za-z0-9_-]{22}$/;

/** The reply to a message with an unknown base. It asks the peer to resend whole vectors. */
export const IN_FULL: Json = { say: 'in full' };

export function wantsInFull(json: Json): boolean {
  return typeof json === 'object' && json !== null && 'say' in json;
}

interface Known {
  readonly vector: VersionVector;
  /** The peer has sent this vector or its name, so it has it too. */
  readonly isShared: boolean;
}

/** Memoized names, diffs and decoded vectors. */
const NAMES = new WeakMap<VersionVector, string>();
const DIFFS = new WeakMap<VersionVector, WeakMap<VersionVector, Diff | undefined>>();
const DECODED = new WeakMap<
  VersionVector,
  { readonly text: string; readonly vector: VersionVector }
>();
const ORIGINALS = new WeakMap<object, VersionVector>();

type Diff = readonly Difference[];

/** The name of a vector: 128 bits of SHA-256 over its wire form, in base64url. */
export function vectorName(vector: VersionVector, sha256: Sha256): string {
  return NAMES.getOrInsertComputed(vector, () =>
    toBase64Url(sha256(JSON.stringify(vectorToJson(vector))).subarray(0, NAME_BYTES)),
  );
}

/** For observers in the same process, such as checkers: the vector behind a codec's output. */
export function originalVector(json: Json): VersionVector | undefined {
  return Array.isArray(json) ? vectorFromJson(json) : ORIGINALS.get(json as object);
}

/** Decodes the vectors of one message. */
export interface Listener extends VectorDecoder {
  /** The message used a base that is not cached here. */
  readonly isLost: boolean;
  /** The cached vectors that the message referred to. */
  readonly named: ReadonlySet<string>;
}

/** The base vectors that this node shares with one peer. */
export class VectorCodec {
  /** By name, least recently used first. */
  readonly #known = new Map<string, Known>();
  readonly #find: (name: string) => VersionVector | undefined;
  readonly #extraNames: readonly string[];
  /** The base of each diff. After a load, a message is decoded again, and may have evicted it. */
  readonly #bases = new WeakMap<object, VersionVector>();
  /** The bases that our last request offered. The peer's own requests may evict them meanwhile. */
  #offered = new Map<string, Known>();
  #losses = 0;

  /**
   * `find` looks a vector up in the other peers' caches, so that only one copy is kept. Every
   * request also lists `extraNames`: see protocol.ts.
   */
  constructor(
    find: (name: string) => VersionVector | undefined = () => undefined,
    extraNames: readonly string[] = [],
  ) {
    this.#extraNames = extraNames;
    this.#find = find;
  }

  /** An encoder for one message. A response uses the bases in `names`, a request all shared ones. */
  encoder(sha256: Sha256, names?: ReadonlySet<string>): VectorEncoder {
    assert(this.#known.size <= LIMITS.baseVectors, 'a message must name a bounded number of bases');
    const isUsable = (name: string, { isShared }: Known): boolean => names?.has(name) ?? isShared;
    const isRequest = names === undefined;
    if (isRequest) this.#offered = new Map(this.#known);
    const encode = (vector: VersionVector): Json => {
      const json = this.#encode(vector, sha256, isUsable);
      if (isRequest) for (const [name, known] of this.#known) this.#offered.set(name, known);
      return json;
    };
    return { encode, knows: [...this.#known.keys(), ...this.#extraNames] };
  }

  decoder(sha256: Sha256): Listener {
    const named = new Set<string>();
    // The first vectors of a message may evict the bases of its last ones.
    const cached = new Map(this.#known);
    const listener = {
      isLost: false,
      named,
      decode: (json: unknown): VersionVector | undefined => {
        const decoded = this.#decode(json, sha256, named, cached);
        if (decoded === 'lost') listener.isLost = true;
        return decoded === 'lost' ? undefined : decoded;
      },
      mention: (names: readonly string[]): void => {
        for (const name of names) if (this.#share(name) !== undefined) named.add(name);
      },
    };
    return listener;
  }

  vectorOf(name: string): VersionVector | undefined {
    return this.#known.get(name)?.vector;
  }

  /** Notes that a message was decoded. */
  understood(): void {
    this.#losses = 0;
  }

  /**
   * Stops relying on the peer's cache after either side missed a base. Ours stays, or the peer's
   * request in flight would miss its base in turn. Returns false if that keeps happening.
   */
  forget(): boolean {
    for (const [name, { vector }] of this.#known)
      this.#known.set(name, { vector, isShared: false });
    return ++this.#losses <= MAX_RESENDS;
  }

  #encode(
    vector: VersionVector,
    sha256: Sha256,
    isUsable: (name: string, known: Known) => boolean,
  ): Json {
    if (vector.size <= LIMITS.wholeVectorEntries) return vectorToJson(vector);
    const max = Math.max(LIMITS.diffEntries, vector.size >> 2);
    let best: { readonly same: string; readonly but: Diff } | undefined;
    for (const [name, known] of [...this.#known].reverse()) {
      if (best !== undefined && best.but.length <= LIMITS.wholeVectorEntries) break;
      const but = isUsable(name, known) ? butOf(vector, known.vector, max) : undefined;
      if (but === undefined || (best && but.length >= best.but.length)) continue;
      best = { same: name, but };
    }
    // Refresh the base first, or adding the new vector might evict it.
    if (best !== undefined) this.#remember(best.same, this.#known.get(best.same)!);
    if (best === undefined || best.but.length > LIMITS.rebaseEntries)
      this.#add(vector, sha256, false);
    if (best === undefined) return vectorToJson(vector);
    ORIGINALS.set(best, vector);
    return best;
  }

  #decode(
    json: unknown,
    sha256: Sha256,
    named: Set<string>,
    cached: ReadonlyMap<string, Known>,
  ): VersionVector | undefined | 'lost' {
    if (Array.isArray(json)) {
      const vector = vectorFromJson(json);
      if (vector === undefined || vector.size <= LIMITS.wholeVectorEntries) return vector;
      const name = this.#add(vector, sha256, true);
      named.add(name);
      return this.vectorOf(name);
    }
    const reading = readRelative(json);
    if (reading === undefined) return undefined;
    const base =
      this.#share(reading.same) ??
      (cached.get(reading.same) ?? this.#offered.get(reading.same))?.vector ??
      this.#bases.get(json as object);
    if (base === undefined) return 'lost';
    this.#bases.set(json as object, base);
    named.add(reading.same);
    const vector = applyDiffCached(base, reading.but);
    if (vector.size > MAX_ORIGINS) return undefined;
    if (reading.but.length > LIMITS.rebaseEntries) named.add(this.#add(vector, sha256, true));
    return vector;
  }

  /** Caches a vector that we have just sent, or (`isShared`) received. */
  #add(vector: VersionVector, sha256: Sha256, isShared: boolean): string {
    const name = vectorName(vector, sha256);
    const before = this.#known.get(name);
    const known = before?.vector ?? this.#find(name) ?? vector;
    this.#remember(name, { vector: known, isShared: isShared || before?.isShared === true });
    return name;
  }

  /** Notes that the peer has the vector with this name. */
  #share(name: string): VersionVector | undefined {
    const known = this.#known.get(name);
    if (known !== undefined) this.#remember(name, { ...known, isShared: true });
    return known?.vector;
  }

  #remember(name: string, known: Known): void {
    putLatest(this.#known, name, known, LIMITS.baseVectors);
  }
}

/** One codec for each peer. */
export class VectorCodecs {
  readonly #peers = new Map<string, VectorCodec>();
  readonly #extraNames: readonly string[];

  constructor(extraNames: readonly string[] = []) {
    this.#extraNames = extraNames;
  }

  of(peer: string): VectorCodec {
    let codec = this.#peers.get(peer);
    if (codec === undefined) {
      codec = new VectorCodec((name) => this.#find(name), this.#extraNames);
      putLatest(this.#peers, peer, codec, LIMITS.members);
    }
    return codec;
  }

  /** Drops the codecs of all other peers. */
  keep(peers: ReadonlyMap<string, unknown>): void {
    for (const peer of this.#peers.keys()) if (!peers.has(peer)) this.#peers.delete(peer);
  }

  #find(name: string): VersionVector | undefined {
    for (const codec of this.#peers.values()) {
      const vector = codec.vectorOf(name);
      if (vector !== undefined) return vector;
    }
    return undefined;
  }
}

function butOf(vector: VersionVector, base: VersionVector, max: number): Diff | undefined {
  const diffs = DIFFS.getOrInsertComputed(vector, () => new WeakMap());
  return diffs.getOrInsertComputed(base, () => differences(vector, base, max));
}

/** Applies a diff. A repeated message yields the same object, which makes comparisons cheap. */
function applyDiffCached(base: VersionVector, but: Diff): VersionVector {
  if (but.length === 0) return base;
  const text = JSON.stringify(but);
  const cached = DECODED.get(base);
  if (cached?.text === text) return cached.vector;
  const vector = withEntries(base, but);
  DECODED.set(base, { text, vector });
  return vector;
}

function readRelative(json: unknown): { readonly same: string; readonly but: Diff } | undefined {
  if (typeof json !== 'object' || json === null) return undefined;
  const { same, but } = json as { readonly same?: unknown; readonly but?: unknown };
  if (typeof same !== 'string' || !NAME.test(same)) return undefined;
  const read = differencesFromJson(but);
  return read && { same, but: read };
}
