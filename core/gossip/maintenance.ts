// Background work that keeps anti-entropy correct: the scrub, which rebuilds the digest from the
// database, and the adoption of records that a vanished sender left without a version vector.
// Invariant: each step is one bounded batch, and is idempotent.

import type { KeyedHash } from '../crdt/digest.ts';
import { adoptOrphans } from '../crdt/orphans.ts';
import type { Record } from '../crdt/record.ts';
import type { ReplicaState } from '../crdt/replica.ts';
import { hasLost, scrub } from '../crdt/scrub.ts';
import { EMPTY_VECTOR, type VersionVector } from '../crdt/version-vector.ts';
import { LIMITS } from '../lib/limits.ts';
import type { Store } from './contract.ts';
import type { Divergences } from './divergences.ts';
import type { Effects } from './effects.ts';
import { viewOf } from './view.ts';

export class Maintenance {
  readonly #hash: KeyedHash;
  readonly #divergences: Divergences;
  readonly #adoptAfterMs: number;
  #adoptAtMonoMs = 0;
  /** The dots beyond our vector at the last check, and the origins that have not moved since. */
  #ahead: VersionVector = EMPTY_VECTOR;
  #stuck: ReadonlySet<string> = new Set();
  /** Identifies the scrub in progress by the vector at which it ends. */
  #scrubbing: VersionVector | undefined;

  constructor(hash: KeyedHash, intervalMs: number, divergences: Divergences) {
    this.#hash = hash;
    this.#divergences = divergences;
    this.#adoptAfterMs = Math.max(LIMITS.orphanRounds * intervalMs, LIMITS.adoptAfterMs);
  }

  /** Queues the work that is due. */
  tick(replica: ReplicaState, monoMs: number, out: Effects): void {
    const to = replica.scrub?.to;
    if (to !== undefined && to !== this.#scrubbing)
      out.push({ kind: 'queue', input: { kind: 'scrub' } });
    this.#scrubbing = to;
    if (monoMs < this.#adoptAtMonoMs) return;
    this.#adoptAtMonoMs = monoMs + this.#adoptAfterMs;
    const stuck = [...replica.ahead].filter(([origin, seq]) => this.#ahead.get(origin) === seq);
    this.#stuck = new Set(stuck.map(([origin]) => origin));
    this.#ahead = replica.ahead;
    if (stuck.length > 0) out.push({ kind: 'queue', input: { kind: 'adopt-orphans' } });
  }

  /** Scrubs one batch, and queues the next. */
  scrub(store: Store, out: Effects): void {
    const { replica } = store;
    // A scrub that was restarted has two chains of batches, and the other one has finished it.
    if (replica.scrub === null) return;
    const keys: Record[] = [];
    const update = scrub(replica, viewOf(store), this.#hash, LIMITS.selectionPage, (row) => {
      keys.push(row);
      // A record that was written after the rows were requested is in the cache.
      const cached = store.peek(row);
      const { origin, seq } = row.dot;
      return cached === undefined || (cached?.dot.origin === origin && cached.dot.seq === seq);
    });
    // If a record has since arrived below the end of these rows, they are read again.
    const isCurrent = store.snapshot.generation === replica.generation;
    const isLast = isCurrent && update.state.scrub === null;
    if (isCurrent) {
      out.commit(replica, update);
      out.push({ kind: 'scrubbed', keys, isLast });
    }
    if (!isLast) {
      // Without a digest nothing can be compared, so that scrub runs at full speed.
      out.push({ kind: 'queue', input: { kind: 'scrub' }, isPaced: replica.hasDigest });
      return;
    }
    out.mark('records were counted');
    if (!hasLost(replica, update.state)) return;
    out.mark('a count found other records');
    this.#divergences.lost(store.now.monoMs, out);
  }

  adoptOrphans(store: Store, out: Effects): void {
    const { replica } = store;
    // The rows must be of this very instant. Under constant writes, the next check tries again.
    if (store.snapshot !== replica && !store.forgetRows()) return;
    const update = adoptOrphans(
      replica,
      viewOf(store),
      this.#hash,
      LIMITS.selectionPage,
      this.#stuck,
    );
    out.commit(replica, update);
    if (update.put.length > 0) out.mark('records were settled');
  }
}
