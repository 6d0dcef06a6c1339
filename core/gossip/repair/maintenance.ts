// Background work that keeps anti-entropy correct: the scrub, which rebuilds the digest from the
// database, and the adoption of records that a vanished sender left without a version vector.
// Invariant: each step is one bounded batch, and is idempotent.

import type { KeyedHash } from '../../crdt/digest.ts';
import { adoptOrphans } from '../../crdt/orphans.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import type { ReplicaState } from '../../crdt/replica.ts';
import { hasLost, scrub } from '../../crdt/scrub.ts';
import { EMPTY_VECTOR, type VersionVector } from '../../crdt/version-vector.ts';
import { assert } from '../../lib/assert.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { RecordReader } from '../contract.ts';
import type { Effects } from '../effects.ts';
import { viewOf } from '../sync/view.ts';
import type { Repairs } from './repair.ts';

export class Maintenance {
  readonly #hash: KeyedHash;
  readonly #repairs: Repairs;
  readonly #adoptAfterMs: number;
  #adoptAtMonoMs = 0;
  /** The dots beyond our vector at the last check, and the origins that have not moved since. */
  #ahead: VersionVector = EMPTY_VECTOR;
  #stuck: ReadonlySet<string> = new Set();
  /** A batch of the scrub is queued. If the scrub restarts, that batch continues the new one. */
  #isScrubbing = false;

  constructor(hash: KeyedHash, intervalMs: number, repairs: Repairs) {
    this.#hash = hash;
    this.#repairs = repairs;
    this.#adoptAfterMs = Math.max(LIMITS.orphanRounds * intervalMs, LIMITS.adoptAfterMs);
  }

  /** Queues the work that is due. */
  tick(replica: ReplicaState, monoMs: number, out: Effects): void {
    if (replica.scrub !== null && !this.#isScrubbing) {
      this.#isScrubbing = true;
      out.push({ kind: 'queue', input: { kind: 'scrub' } });
    }
    // All that a new node has downloaded lies beyond its vector.
    if (monoMs < this.#adoptAtMonoMs || !replica.isEstablished) return;
    this.#adoptAtMonoMs = monoMs + this.#adoptAfterMs;
    const stuck = [...replica.ahead].filter(([origin, seq]) => this.#ahead.get(origin) === seq);
    this.#stuck = new Set(stuck.map(([origin]) => origin));
    this.#ahead = replica.ahead;
    if (stuck.length > 0) out.push({ kind: 'queue', input: { kind: 'adopt-orphans' } });
  }

  /** Scrubs one batch, and queues the next. */
  scrub(store: RecordReader, out: Effects): void {
    const { replica } = store;
    assert(replica.scrub !== null, 'a scrub must stay in progress until its last batch');
    const keys: StoredRecord[] = [];
    const update = scrub(replica, viewOf(store), this.#hash, LIMITS.selectionPage, (row) => {
      keys.push(row);
      // A record that was written after the rows were requested is in the cache.
      const cached = store.peek(row);
      const { origin, seq } = row.dot;
      return cached === undefined || (cached?.dot.origin === origin && cached.dot.seq === seq);
    });
    // The rows are read again if a record has since arrived below their end, or the scrub restarted.
    const { generation, scrub: then } = store.snapshot;
    const isCurrent = generation === replica.generation && then?.to === replica.scrub.to;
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
    this.#isScrubbing = false;
    out.mark('a scrub finished');
    if (!hasLost(replica, update.state)) return;
    out.mark('the scrub found a digest mismatch');
    this.#repairs.lost(store.now.monoMs, out);
  }

  adoptOrphans(store: RecordReader, out: Effects): void {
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
    if (update.put.length > 0) out.mark('orphaned records were adopted');
  }
}
