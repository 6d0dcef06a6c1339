// What checkers can ask the ledger of a run (sim/check/ledger.ts).

import type { Dot, RecordKey, StoredRecord } from '../../core/crdt/record.ts';
import type { DiskExchange } from './observation.ts';

/** The nodes' clocks, compared with true time. */
export interface ClockErrorsView {
  /** True time at the latest step, Unix ms. */
  readonly trueMs: number;
  /** No node can have a reason to doubt its clock. */
  readonly areAllCorrect: boolean;
  /** The node of the latest step has run far ahead for under an hour, and no other ever has. */
  readonly isLoneJump: boolean;
}

/** One disk of one machine. A restore, a wipe, a clone or damage replaces it with another. */
export interface Volume {
  readonly node: number;
  readonly rows: Map<string, StoredRecord>;
  /** The ID of the node that runs on it. */
  id?: string | undefined;
  /** How the machine's earlier disks were replaced, oldest first. */
  readonly past: readonly DiskExchange[];
  isReplaced: boolean;
}

/** One version of a record. */
export interface Write {
  readonly record: StoredRecord;
  /** When each disk first stored it. */
  readonly copies: Map<Volume, number>;
  /** At some time, a replaced disk was the last one to hold it. */
  isLost: boolean;
}

/** What a commit did to one row. */
export interface RowChange {
  readonly key: RecordKey;
  readonly before: StoredRecord | undefined;
  /** Undefined if the row was removed. */
  readonly after: StoredRecord | undefined;
  /** A different write that already had the dot of `after`. */
  readonly clash?: StoredRecord | undefined;
}

export interface LedgerView {
  readonly lastCommit: readonly RowChange[];
  /** The ways in which disks have been replaced so far. */
  readonly replacements: ReadonlySet<DiskExchange>;
  /** The rows that damage has removed from some disk, or left malformed. */
  readonly damagedKeys: ReadonlySet<string>;
  /**
   * The latest expiry watermark that was too far ahead for some node to adopt; 0 if none was. That
   * node still takes over the vector, so it lacks what was swept until a repair brings it.
   */
  readonly ignoredDay: number;
  /** A forged message has reached a running node. Gossip can carry its effects to any other. */
  readonly hasForgery: boolean;
  readonly clockErrors: ClockErrorsView;
  /** Whether damage has hit this row, and some disk has lacked one of its writes ever since. */
  isUnrepaired(key: string): boolean;
  /** Whether this machine's disk was damaged, or may be a copy of one that was. */
  mayBeDamaged(node: number): boolean;
  /** A machine's current disk. */
  volume(node: number): Volume;
  /** Oldest first. */
  writesOf(key: RecordKey): readonly Write[];
  writeAt(dot: Dot): Write | undefined;
  tombstonesOf(key: RecordKey): readonly Write[];
  /** The disks that had stored this version or a later one by `atUs`, including replaced disks. */
  holders(record: StoredRecord, atUs?: number): readonly Volume[];
  /** Whether two machines have shared this node ID, or its machine has since started under another. */
  wasDisplaced(id: string): boolean;
  /** When a record's retention ends, Unix ms; infinite if it never expires. */
  sweepDueMs(record: StoredRecord): number;
  /** Whether its retention has ended, in true time or by a clock that a node may have trusted. */
  mayBeSwept(record: StoredRecord): boolean;
  /** Whether this version, or a later one, has been below the pruning watermark of some disk. */
  wasPruned(record: StoredRecord): boolean;
  /**
   * Whether a node may lack a write that it would otherwise have to hold. Counts the allowance.
   * A node that swept a record cannot send its last version, so its peers may keep an older one.
   * With `isOnDisk`, the caller has found the write on a disk in use, so it is not lost or purged.
   */
  mayLack(node: number, record: StoredRecord, known?: { readonly isOnDisk: boolean }): boolean;
}
