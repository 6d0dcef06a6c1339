// Merges a journal's entries into a database, a page at a time, or works out what that would change.
// The decisions are in core/runtime/journal.ts.
// Invariant: each page commits with the replica's state, so an interrupted replay can be repeated.

import type { KeyedHash } from '../../../core/crdt/digest.ts';
import { changedMetadata } from '../../../core/crdt/metadata.ts';
import { keyText, type StoredRecord } from '../../../core/crdt/record.ts';
import type { ReplicaState } from '../../../core/crdt/replica.ts';
import type { Schema } from '../../../core/crdt/schema.ts';
import {
  beginReplay,
  type JournalEntries,
  keysToCompare,
  missingPart,
  planReplay,
  type ReplayWrite,
  replay,
  type Withdrawal,
} from '../../../core/runtime/journal.ts';
import type { Progress } from '../../../io/progress.ts';
import type { Store } from '../../../io/store/store.ts';

/** The writes of a page that would change something, and the stored versions of their records. */
interface Page {
  readonly writes: readonly ReplayWrite[];
  readonly rows: readonly (StoredRecord | undefined)[];
  readonly withdrawals: readonly Withdrawal[];
  /** The entries so far. */
  readonly done: number;
}

export const PAGE_ENTRIES = 2000;

/** What a replay would put back in force. */
export async function previewReplay(
  schema: Schema,
  entries: JournalEntries,
  database: Pick<Store, 'load'>,
): Promise<readonly Withdrawal[]> {
  const found: (readonly Withdrawal[])[] = [];
  for await (const page of pagesOf(schema, entries, database)) found.push(page.withdrawals);
  return found.flat();
}

/** `stored` is the database's replica state. Returns what was put back in force. */
export async function replayInto(
  store: Pick<Store, 'load' | 'commit'>,
  stored: ReplicaState,
  entries: JournalEntries,
  progress: Progress,
  hash?: KeyedHash,
): Promise<readonly Withdrawal[]> {
  let state = beginReplay(stored);
  await store.commit({ records: [], forget: [], meta: changedMetadata(stored, state) });
  const found: (readonly Withdrawal[])[] = [];
  for await (const { writes, rows, withdrawals, done } of pagesOf(state.schema, entries, store)) {
    progress(done, entries.size);
    if (writes.length === 0) continue;
    const { put, local, state: next } = replay(state, writes, rows, hash);
    const meta = changedMetadata(state, next);
    await store.commit({ records: [...put, ...local], forget: [], meta });
    state = next;
    found.push(withdrawals);
  }
  return found.flat();
}

async function* pagesOf(
  schema: Schema,
  entries: JournalEntries,
  database: Pick<Store, 'load'>,
): AsyncGenerator<Page> {
  // By key, because a database stores its rows in that order.
  const keys = [...entries.keys()].sort();
  for (let start = 0; start < keys.length; start += PAGE_ENTRIES) {
    const page = keys.slice(start, start + PAGE_ENTRIES).map((key) => entries.get(key)!);
    const own = await database.load(page);
    const planned = planReplay(schema, page, own, Date.now());
    const stored = new Map(page.map((entry, at) => [keyText(entry), own[at]]));
    const absent = keysToCompare(planned).filter((key) => !stored.has(keyText(key)));
    for (const [at, row] of (await database.load(absent)).entries()) {
      stored.set(keyText(absent[at]!), row);
    }
    const { writes, withdrawals } = missingPart(schema, planned, (key) => stored.get(keyText(key)));
    const rows = writes.map((write) => stored.get(keyText(write)));
    yield { writes, rows, withdrawals, done: start + page.length };
  }
}
