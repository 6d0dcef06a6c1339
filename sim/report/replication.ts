// Counts the syncs, merges and leases of a run. A write counts once it is on a disk.

import { sameJson } from '../../core/crdt/canonical.ts';
import { keyText, type StoredRecord } from '../../core/crdt/record.ts';
import { leaseOf } from '../../core/lease/leases.ts';
import type { Observed } from '../check/checker.ts';
import { includes } from '../check/content.ts';
import { isCompleteDelta } from '../check/deltas.ts';
import { isMergeAt } from '../check/writes.ts';
import type { Observation } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';

/** Two versions of a record, each written without knowledge of the other. */
type Conflict = readonly [StoredRecord, StoredRecord];

export class Replication {
  syncs = 0;
  failedSyncs = 0;
  merges = 0;
  /** Each counts once, when the first node has merged it with the version that it did not see. */
  concurrentWrites = 0;
  claims = 0;
  renewals = 0;
  /** Claims of a lease that was another node's. */
  takeovers = 0;
  /** The longest time from a holder's last write of a lease to its takeover. */
  longestWaitUs = 0;
  /** When each lease was last written, by key. */
  readonly #leasedUs = new Map<string, number>();
  readonly #merged = new WeakSet<StoredRecord>();
  readonly #conflicts = new Map<string, Conflict[]>();

  observe(seen: Observation, world: WorldView): void {
    if (seen.kind === 'step') this.#step(seen);
    if (seen.kind !== 'durable') return;
    for (const { before, after } of world.ledger.lastCommit) {
      if (after === undefined) continue;
      if (this.#merged.has(after)) {
        this.#countMerge(after, world);
      } else {
        this.#findConflict(seen.node, before, after, world);
        this.#countLease(before, after, world);
      }
    }
  }

  #step({ input, effects }: Observed<'step'>): void {
    if (input.kind === 'sync-response' && isCompleteDelta(input)) this.syncs++;
    if (input.kind === 'unreachable') this.failedSyncs++;
    for (const [at, effect] of effects.entries()) {
      if (effect.kind !== 'persist' || !isMergeAt(effects, at)) continue;
      for (const record of effect.records) this.#merged.add(record);
    }
  }

  #findConflict(
    node: number,
    before: StoredRecord | undefined,
    after: StoredRecord,
    { cluster, schema }: WorldView,
  ): void {
    const unseen = cluster
      .filter(({ index }) => index !== node)
      .map(({ disk }) => disk.get(after.kind, after.id))
      .find((held) => held && !includes(schema, before, held));
    if (unseen === undefined || sameJson(unseen.fields, after.fields)) return;
    this.#conflicts.getOrInsert(keyText(after), []).push([after, unseen]);
  }

  #countMerge(stored: StoredRecord, { schema }: WorldView): void {
    this.merges++;
    const conflicts = this.#conflicts.get(keyText(stored));
    if (conflicts === undefined) return;
    const open = conflicts.filter((pair) => pair.some((one) => !includes(schema, stored, one)));
    this.concurrentWrites += conflicts.length - open.length;
    this.#conflicts.set(keyText(stored), open);
  }

  #countLease(before: StoredRecord | undefined, after: StoredRecord, { nowUs }: WorldView): void {
    const old = before && leaseOf(before);
    const lease = leaseOf(after);
    if (!lease || sameJson(old ?? null, lease)) return;
    const key = keyText(after);
    if (lease.epoch > (old?.epoch ?? 0)) {
      this.claims++;
      if (old && old.node !== lease.node) {
        const waitUs = nowUs - (this.#leasedUs.get(key) ?? nowUs);
        this.takeovers++;
        this.longestWaitUs = Math.max(this.longestWaitUs, waitUs);
      }
    } else if (old && lease.renewals > old.renewals) this.renewals++;
    this.#leasedUs.set(key, nowUs);
  }
}
