// Turns the changes of a group commit into one batch for the store.

import { keyText, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import type { Changes } from '../../core/runtime/commit-log.ts';
import type { Batch } from '../store/store.ts';

export function batchOf({ records, forget, metadata, local }: Changes): Batch {
  return {
    records: local === undefined ? records : [...records, ...local],
    forget,
    meta: metadata,
  };
}

/** One batch with the same result as `batches` in order: the last change to each key wins. */
export function joinBatches(batches: readonly Batch[]): Batch {
  if (batches.length === 1) return batches[0]!;
  const records = new Map<string, StoredRecord>();
  const forget = new Map<string, RecordKey>();
  const meta = new Map<string, string | null>();
  for (const batch of batches) {
    for (const record of batch.records) {
      const key = keyText(record);
      records.set(key, record);
      forget.delete(key);
    }
    for (const key of batch.forget) {
      const text = keyText(key);
      forget.set(text, key);
      records.delete(text);
    }
    for (const [name, value] of batch.meta) meta.set(name, value);
  }
  return { records: [...records.values()], forget: [...forget.values()], meta };
}
