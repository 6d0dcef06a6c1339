// Pruning removes old records without tombstones. One replicated watermark says that prunable
// records that ended before it are gone, and each node deletes them at its own pace. The digest
// counts the stored rows as always, so a node compares digests only when it has none left to delete.
// Invariant: whether a record is pruned depends only on its fields and the watermark, so nodes with
// equal vectors end up with equal records. Never here: when the watermark moves.

import { field, kind } from './kind.ts';
import type { Draft, RecordKey } from './record.ts';
import type { Schema } from './schema.ts';
import { count } from './shape.ts';

/** `position` is `resets * RESET + seconds`, so that one `max` orders by resets and then by time. */
export const WATERMARK = kind('watermark', {
  fields: { position: field.max },
  required: ['position'],
  journal: 'never',
  isUrgent: true,
});
export const WATERMARK_KEY: RecordKey = { kind: WATERMARK.name, id: 'pruning' };
const RESET = 1e12;

export interface Watermark {
  /** How often it was withdrawn, because it was too recent for some node. */
  readonly resets: number;
  /** Unix ms, in whole seconds; 0 if nothing is pruned. */
  readonly beforeMs: number;
}

/** Not persisted: a start-up task loads the watermark from its record. */
export interface Pruning extends Watermark {
  /** This node stores no prunable record that ended before this time. At most `beforeMs`. */
  readonly doneMs: number;
}

export const NO_PRUNING: Pruning = { resets: 0, beforeMs: 0, doneMs: 0 };

interface State {
  readonly schema: Schema;
  readonly pruning: Pruning;
}

export function positionOf({ resets, beforeMs }: Watermark): number {
  return resets * RESET + Math.floor(beforeMs / 1000);
}

/** A damaged row counts as no watermark. */
export function watermarkOf(record: Draft | undefined): Watermark {
  const stored = WATERMARK.stored(record, 'position');
  const position = count(stored) ? stored : 0;
  return { resets: Math.floor(position / RESET), beforeMs: (position % RESET) * 1000 };
}

export function isPruned({ schema, pruning }: State, record: Draft): boolean {
  return pruning.beforeMs > 0 && schema.prunableMsOf(record) < pruning.beforeMs;
}

/** Whether records may be missing because of a watermark, even one that was withdrawn. */
export function hasEverPruned({ pruning }: State): boolean {
  return positionOf(pruning) > 0;
}

/** Whether this node may still store pruned records. */
export function isPruning({ pruning }: State): boolean {
  return pruning.doneMs < pruning.beforeMs;
}

/** The state after these records are stored. It is a new object if there may be more to delete. */
export function pruningAfter(state: State, records: readonly Draft[]): Pruning {
  const { schema } = state;
  let { pruning } = state;
  for (const record of records) {
    const { kind, id } = record;
    if (kind === WATERMARK_KEY.kind && id === WATERMARK_KEY.id && schema.kind(kind)) {
      const watermark = watermarkOf(record);
      pruning = { ...watermark, doneMs: Math.min(pruning.doneMs, watermark.beforeMs) };
    } else if (isPruned({ schema, pruning }, record)) {
      pruning = { ...pruning, doneMs: Math.min(pruning.doneMs, schema.prunableMsOf(record)) };
    }
  }
  return pruning;
}
