// Background work that keeps anti-entropy correct: the scrub, which rebuilds the digest from the
// database, and the adoption of records that a vanished sender left without a version vector.
// Invariant: each step is one bounded batch, and is idempotent.

import type { KeyedHash } from '../../crdt/digest.ts';
import { adoptOrphans } from '../../crdt/orphans.ts';
import type { ReplicaState } from '../../crdt/replica.ts';
import { hasLost, LOST_ROWS, lossReport } from '../../crdt/scrub.ts';
import { EMPTY_VECTOR, type VersionVector } from '../../crdt/version-vector.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { RecordReader } from '../contract.ts';
import type { Effects } from '../effects.ts';
import { viewOf } from '../sync/view.ts';
import type { Repairs } from './repair.ts';
import { scrubBatch } from './scrub-batch.ts';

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
    const batch = scrubBatch(store, this.#hash);
    const report =
      batch?.isLast && !this.#repairs.hasPeers
        ? lossReport(replica, batch.update.state, store.now.wallMs)
        : undefined;
    if (report !== undefined) {
      // Loaded now, because a later cache miss would repeat this step.
      store.need([LOST_ROWS]);
      out.push({ kind: 'write', record: report });
    }
    if (batch !== undefined) {
      out.commit(replica, batch.update);
      out.push({ kind: 'scrubbed', keys: batch.keys, isLast: batch.isLast });
    }
    if (!batch?.isLast) {
      // Without a digest nothing can be compared, so that scrub runs at full speed.
      out.push({ kind: 'queue', input: { kind: 'scrub' }, isPaced: replica.hasDigest });
      return;
    }
    this.#isScrubbing = false;
    out.mark('a scrub finished');
    if (!hasLost(replica, batch.update.state)) return;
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
