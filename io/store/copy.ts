// Copies one database into another. Used to back up a database server and to restore any backup.
// Invariant: the copy is a consistent snapshot provided that the source does not change. Memory use
// is bounded, and an interrupted copy is marked as unfinished.

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Selection } from '../../core/crdt/columns.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { recordToRow } from './changes.ts';
import { type Cell, type FoundRow, rowToRecord } from './row.ts';
import type { Store } from './store.ts';

/** The database that a copy reads from. */
export interface Source {
  meta(): Promise<[key: string, value: string][]>;
  /** The next record kind after this one, in the database's sort order. */
  kindAfter(kind: string): Promise<string | undefined>;
  select(selection: Selection): Promise<FoundRow[]>;
  /** Its SQLite file, if the rows and search terms in it can be copied instead of derived. */
  copyable?(): { readonly file: string; readonly pages: Iterable<CopiedRow[]> } | undefined;
}

/** A row from a copyable file also has its owner, name, state and expiry. */
export type CopiedRow = [...FoundRow, ...Cell[]];

export const COUNT_RECORDS = 'SELECT count(*) FROM records';

/** The metadata key that is set while a copy is incomplete. Its value identifies the source. */
export const UNFINISHED = 'copy/unfinished';

/** A fingerprint that distinguishes one backup from another. */
export async function backupFingerprint(source: Source): Promise<string> {
  return hash('sha256', JSON.stringify(await source.meta()));
}

/** Small enough that a page of the largest records fits in memory. */
export const PAGE_RECORDS = 500;

/** Returns the number of records copied. The target stays unfinished until `finishCopy`. */
export async function copyRecords(
  schema: Schema,
  source: Source,
  target: Store,
  onCopied?: (records: number) => void,
): Promise<number> {
  const mark = await backupFingerprint(source);
  await target.commit({ records: [], forget: [], meta: new Map([[UNFINISHED, mark]]) });
  const copied = target.beginBulk && source.copyable?.();
  let written = target.beginBulk?.(copied?.file);
  // A write is awaited only once the next page is ready, so it may fail before that.
  written?.catch(() => {});
  let count = 0;
  for await (const page of copied?.pages ?? pagesOf(source)) {
    // While SQLite copies the file in its own thread, this one looks for damaged columns in it.
    const records = page.flatMap(([kind, id, origin, seq, fields, ...columns]) => {
      const record = rowToRecord(kind, id, origin, seq, fields);
      const expected = copied && recordToRow(schema, record).slice(4, 8);
      return isDeepStrictEqual(columns, expected) ? [] : record;
    });
    if (records.length > 0) {
      const previous = written;
      written = target.commit({ records, forget: [], meta: new Map() });
      written.catch(() => {});
      await previous;
    }
    count += page.length;
    onCopied?.(count);
  }
  await written;
  await target.endBulk?.();
  return count;
}

async function* pagesOf(source: Source): AsyncGenerator<CopiedRow[]> {
  for (let kind = await source.kindAfter(''); kind; kind = await source.kindAfter(kind)) {
    let page = await source.select({ kind, limit: PAGE_RECORDS });
    while (page.length > 0) {
      yield page;
      page = await source.select({ kind, limit: PAGE_RECORDS, afterId: page.at(-1)![1] });
    }
  }
}

/** Metadata goes last: until it is written, the copied records do not belong to any node. */
export async function finishCopy(source: Source, target: Store): Promise<void> {
  // The copy of an unfinished source stays unfinished.
  const meta = new Map<string, string | null>([[UNFINISHED, null], ...(await source.meta())]);
  await target.commit({ records: [], forget: [], meta });
}
