// The cluster secret, from which everything that the nodes of a cluster must share is derived. It
// starts as the seed of the first CA key, so nodes that have only that key's files agree on it, and
// then outlives that key. Each rotation adds a random seed. Earlier seeds are kept, to open what was
// encrypted before.
// Invariant: a secret only grows, and two nodes with the same seeds agree on the current one.
// Never here: where it is stored (server/ca/files/cluster-secret-file.ts).

import type { Secret } from '../../../core/channel/secrets.ts';
import { compareText } from '../../../core/crdt/canonical.ts';
import { fromBase64Url, toBase64Url } from '../../../core/lib/bytes.ts';
import { isJsonObject, type Json } from '../../../core/lib/json.ts';
import { hkdfExpand } from '../../pki/crypto/hkdf.ts';
import { isMarked } from './marked-key.ts';

export const SEED_BYTES = 32;

/**
 * The HKDF label of each purpose, and whether a rotation changes its key. Those that stay grant no
 * access, and nodes must agree on them at every moment.
 */
const PURPOSES = {
  /** Admits members, and wraps a node's own keys (cluster-key.ts). */
  membership: { label: 'akamu cluster secret v1', rotates: true },
  /** Encrypts EAB keys in records. */
  records: { label: 'secrets in records', rotates: true },
  /** Encrypts the keys of later intermediates in records. */
  'issuing keys': { label: 'issuing keys', rotates: true },
  sessions: { label: 'sessions of operators v1', rotates: true },
  /** Authenticates commands on a node's own host. */
  host: { label: 'commands of this host v1', rotates: true },
  digest: { label: 'cluster state digest', rotates: false },
  nonces: { label: 'nonce tickets', rotates: false },
  /** For CA keys without a shared seed. The first CA key derives the same from its file. */
  'serial numbers': { label: 'certificate serial numbers', rotates: false },
  'shared settings': { label: 'shared settings', rotates: false },
} as const;

export type Purpose = keyof typeof PURPOSES;

/** One rotation, with its `membership` key. */
export interface MembershipSecret extends Secret {
  readonly key: Uint8Array;
}

interface Seed {
  /** 0 for the first seed. Concurrent rotations can have the same number. */
  readonly generation: number;
  readonly bytes: Uint8Array;
  readonly fingerprint: string;
}

export class ClusterSecret {
  /** Newest first. */
  readonly #seeds: readonly Seed[];

  private constructor(seeds: readonly Seed[]) {
    const distinct = new Map(seeds.map((seed) => [seed.fingerprint, seed]));
    this.#seeds = [...distinct.values()].sort((a, b) => {
      return b.generation - a.generation || compareText(b.fingerprint, a.fingerprint);
    });
  }

  /** A secret that has never been rotated. */
  static of(seed: Uint8Array): ClusterSecret {
    return new ClusterSecret([seedOf(0, seed)]);
  }

  /** The inverse of `encode`; undefined if the data is malformed. */
  static decode(json: unknown): ClusterSecret | undefined {
    if (!Array.isArray(json)) return undefined;
    const seeds = json.flatMap((entry: unknown) => {
      const { generation, seed } = isJsonObject(entry) ? entry : ({} as { [name: string]: Json });
      const bytes = typeof seed === 'string' ? fromBase64Url(seed) : undefined;
      const isCount = Number.isSafeInteger(generation) && (generation as number) >= 0;
      return isCount && bytes?.length === SEED_BYTES ? [seedOf(generation as number, bytes)] : [];
    });
    const hasOneFirst = seeds.filter(({ generation }) => generation === 0).length === 1;
    return hasOneFirst && seeds.length === json.length ? new ClusterSecret(seeds) : undefined;
  }

  /** How many times it has been rotated. */
  get generation(): number {
    return this.#seeds[0]!.generation;
  }

  /** Identifies the current seed without revealing it. */
  get fingerprint(): string {
    return this.#seeds[0]!.fingerprint;
  }

  /** Whether this is, or was rotated from, the secret with that fingerprint. */
  includes(fingerprint: string): boolean {
    return this.#seeds.some((seed) => seed.fingerprint === fingerprint);
  }

  /** The 32-byte key that is now in use for a purpose. */
  key(purpose: Purpose): Uint8Array {
    const { label, rotates } = PURPOSES[purpose];
    return hkdfExpand(this.#seeds.at(rotates ? 0 : -1)!.bytes, label);
  }

  /** The current key and all earlier ones, newest first. Earlier ones must grant no access. */
  keys(purpose: Purpose): readonly Uint8Array[] {
    return this.#seeds.map(({ bytes }) => hkdfExpand(bytes, PURPOSES[purpose].label));
  }

  /** For the peer channel, newest first. */
  get rotations(): readonly MembershipSecret[] {
    return this.#seeds.map(({ bytes, fingerprint }) => {
      const key = hkdfExpand(bytes, PURPOSES.membership.label);
      return { fingerprint, isEnforced: isMarked(bytes), key };
    });
  }

  /** This secret with a new random seed. A marked seed is enforced. */
  rotate(seed: Uint8Array): ClusterSecret {
    return new ClusterSecret([...this.#seeds, seedOf(this.generation + 1, seed)]);
  }

  /** This secret with the rotations of another copy of it. */
  merge(other: ClusterSecret): ClusterSecret {
    const rotations = other.#seeds.filter(({ generation }) => generation > 0);
    return new ClusterSecret([...rotations, ...this.#seeds]);
  }

  /** Reveals the seeds. */
  encode(): Json {
    return this.#seeds.map(({ generation, bytes }) => ({ generation, seed: toBase64Url(bytes) }));
  }
}

function seedOf(generation: number, bytes: Uint8Array): Seed {
  const fingerprint = toBase64Url(hkdfExpand(bytes, 'cluster secret fingerprint').subarray(0, 12));
  return { generation, bytes, fingerprint };
}
