// A replica on an SQLite file with the real channel, and an exchange between two of them as nodes
// do it: a sync request with what the peer seems to lack, the response, and more requests while
// data remains.
// Invariant: a message passes through every stage between the two databases, except HTTP and the
// node's own bookkeeping.

import { hash, randomBytes } from 'node:crypto';
import { decodeDelta, decodeRequest, encodeDelta, encodeRequest } from '../../core/crdt/delta.ts';
import type { KeyedHash } from '../../core/crdt/digest.ts';
import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import { receive, syncRequest } from '../../core/crdt/receive.ts';
import type { RecordKey, StoredRecord } from '../../core/crdt/record.ts';
import {
  type ReplicaState,
  type ReplicaUpdate,
  reincarnate,
  vectorOf,
} from '../../core/crdt/replica.ts';
import { serve } from '../../core/crdt/serve.ts';
import { coversAll } from '../../core/crdt/version-vector.ts';
import type { View } from '../../core/crdt/view.ts';
import type { Json } from '../../core/lib/json.ts';
import { SCHEMA } from '../../core/modules.ts';
import type { Channel } from '../../io/peer/channel/channel.ts';
import { openChannel } from '../../io/peer/channel/open-channel.ts';
import { ClusterSecret } from '../../io/peer/identity/cluster-secret.ts';
import { makeNodeKeys } from '../../io/peer/identity/node-keys.ts';
import { changesOf } from '../../io/store/changes.ts';
import { rowToRecord } from '../../io/store/row.ts';
import { pack } from '../../io/store/sql/sqlite.ts';
import { SqliteDatabase } from '../../io/store/sql/sqlite-database.ts';
import { PAGE } from '../../server/features/cluster/options.ts';

const LIMITS = {
  skewToleranceMs: 60_000,
  maxAgeMs: 60_000,
  sealedBytes: 64_000_000,
  inflatedBytes: 64_000_000,
};

/** Traffic on the wire, excluding HTTP overhead. */
export interface Traffic {
  bytes: number;
}

export class GossipReplica {
  readonly channel: Channel;
  readonly #hash: KeyedHash;
  readonly #database: SqliteDatabase;
  #state: ReplicaState;

  private constructor(database: SqliteDatabase, name: string, secret: Uint8Array, hash: KeyedHash) {
    this.#hash = hash;
    this.#database = database;
    const state = replicaFrom(SCHEMA, new Map(this.#database.meta()), name);
    if (state === undefined || 'broken' in state)
      throw new Error(`the database of ${name} must hold valid replica metadata`);
    const keys = makeNodeKeys(`http://${name}.test`, Date.now());
    this.#state = reincarnate(state, `${keys.descriptor.node}.${name}`);
    this.channel = openChannel({
      keys,
      secrets: ClusterSecret.of(secret).rotations,
      nowMs: Date.now,
      limits: LIMITS,
    });
  }

  /** Two replicas that know each other and hold the same records, each in its own file. */
  static openPair(
    files: readonly [string, string],
    hash: KeyedHash,
  ): readonly [GossipReplica, GossipReplica] {
    const secret = new Uint8Array(randomBytes(32));
    // Open both databases first, because a channel's thread would keep the process alive.
    const [atA, atB] = files.map((file) => new SqliteDatabase(file, {}));
    const a = new GossipReplica(atA!, 'aaaaaaaa', secret, hash);
    const b = new GossipReplica(atB!, 'bbbbbbbb', secret, hash);
    a.channel.members({ members: [b.channel.descriptor], removed: [], leaving: [] });
    b.channel.members({ members: [a.channel.descriptor], removed: [], leaving: [] });
    a.channel.noteBoot(b.channel.node, b.channel.boot);
    b.channel.noteBoot(a.channel.node, a.channel.boot);
    return [a, b];
  }

  get state(): ReplicaState {
    return this.#state;
  }

  /** Grows the vector to this many origins, as in a cluster of that size. */
  knowOrigins(count: number): void {
    const seen = new Map(this.#state.seen);
    for (let i = 0; seen.size < count; i++) {
      const text = hash('sha256', `origin ${i}`, 'base64url');
      seen.set(`${text.slice(0, 27)}.${hash('sha256', text, 'hex').slice(0, 8)}`, 1_000 + 37 * i);
    }
    this.#state = { ...this.#state, seen };
  }

  /** Writes local changes, durable on return. */
  put(state: ReplicaState, records: readonly StoredRecord[]): void {
    this.#store({ state, put: records, remove: [] });
  }

  /** Whether it has seen all that the other has. */
  covers(other: GossipReplica): boolean {
    return coversAll(vectorOf(this.#state), vectorOf(other.#state));
  }

  /** One round of this node with that peer. */
  async exchange(peer: GossipReplica, traffic: Traffic): Promise<void> {
    const lacks = !peer.covers(this);
    await this.#request(peer, lacks ? this.#pushFor(peer) : null, traffic);
    while (!peer.covers(this)) await peer.#request(this, null, traffic);
    while (!this.covers(peer)) await this.#request(peer, null, traffic);
  }

  async close(): Promise<void> {
    await this.channel.close();
    this.#database.close();
  }

  async #request(peer: GossipReplica, push: Json | null, traffic: Traffic): Promise<void> {
    const request = encodeRequest(syncRequest(this.#state, peer.channel.node));
    const sent = await this.channel.sealSync(peer.channel.node, request, push);
    const outgoing = await peer.channel.openSync(this.channel.node, sent.body);
    if (outgoing.push !== null) peer.#take(this, outgoing.push);
    const page = peer.#answer(outgoing.ask);
    const body = await peer.channel.sealAnswer(outgoing, page);
    this.#take(peer, await this.channel.openAnswer(sent, peer.channel.node, body));
    traffic.bytes += sent.body.length + body.length;
  }

  #pushFor(peer: GossipReplica): Json {
    const vector = vectorOf(peer.#state);
    const request = { origin: null, vector, cursor: null, chain: '', scan: null, clockMs: 0 };
    return encodeDelta(serve(this.#state, this.#view, request, PAGE));
  }

  #answer(json: Json): Json {
    const request = decodeRequest(json);
    if (request === undefined) throw new Error('the sync request must be decodable');
    return encodeDelta(serve(this.#state, this.#view, request, PAGE));
  }

  #take(peer: GossipReplica, json: Json): void {
    const page = decodeDelta(SCHEMA, json);
    if (page === undefined) throw new Error('the delta must be decodable');
    const receipt = receive(this.#state, this.#view, this.#hash, peer.channel.node, page, 0);
    if (receipt.agrees === false) throw new Error('the replicas must not diverge');
    this.#store(receipt);
  }

  #store({ state, put, remove }: ReplicaUpdate): void {
    const metadata = changedMetadata(this.#state, state);
    this.#state = state;
    if (put.length + remove.length + metadata.size === 0) return;
    this.#database.commit(
      pack(changesOf(SCHEMA, { records: put, forget: remove, meta: metadata })),
    );
    this.#database.checkpointWhenDue();
  }

  get #view(): View {
    const database = this.#database;
    return {
      load: (keys: readonly RecordKey[]) => {
        const found = database.load(keys.flatMap(({ kind, id }) => [kind, id]));
        return found.map((row) => row && rowToRecord(...row));
      },
      ranges: (ranges, limit) =>
        ranges.map(({ origin, afterSeq, limit: max = limit }) => {
          return database.after(origin, afterSeq, max).map((row) => rowToRecord(...row));
        }),
      deletables: (after, limit) =>
        SCHEMA.deletable
          .flatMap((kind) => {
            const afterId = after?.kind === kind ? { afterId: after.id } : {};
            return database.select({ kind, ...afterId, limit }).map((row) => rowToRecord(...row));
          })
          .slice(0, limit),
    };
  }
}
