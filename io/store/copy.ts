// Everything that a database holds, copied into another one: how a backup is made of a server, and
// how any backup is restored.
// Invariant: what is copied is of one moment, as far as the source stands still; memory does not grow
// with it; a copy that was broken off says so.

import { hash } from 'node:crypto';
import type { Selection } from '../../core/crdt/columns.ts';
import { type FoundRow, recordOf } from './row.ts';
import type { Store } from './store.ts';

/** What a copy reads. */
export interface Source {
  meta(): Promise<[key: string, value: string][]>;
  /** The first kind of record beyond this one, in the order of the database. */
  kindAfter(kind: string): Promise<string | undefined>;
  select(selection: Selection): Promise<FoundRow[]>;
}

/** The fact that a database has while it holds only a part of a copy: of which one. */
export const UNFINISHED = 'copy/unfinished';

/** Tells one backup from another. */
export async function markOf(source: Source): Promise<string> {
  return hash('sha256', JSON.stringify(await source.meta()));
}

/** Few enough that the largest records still fit into memory together. */
const PAGE_RECORDS = 500;

/** Answers how many records there were. */
export async function copyAll(source: Source, target: Store): Promise<number> {
  const mark = await markOf(source);
  await target.commit({ records: [], forget: [], meta: new Map([[UNFINISHED, mark]]) });
  let count = 0;
  let kind = await source.kindAfter('');
  while (kind !== undefined) {
    let page = await source.select({ kind, limit: PAGE_RECORDS });
    while (page.length > 0) {
      const records = page.map((row) => recordOf(...row));
      await target.commit({ records, forget: [], meta: new Map() });
      count += page.length;
      page = await source.select({ kind, limit: PAGE_RECORDS, afterId: page.at(-1)![1] });
    }
    kind = await source.kindAfter(kind);
  }
  // Last: without these facts what was copied before is nobody's database.
  const meta = new Map<string, string | null>([...(await source.meta()), [UNFINISHED, null]]);
  await target.commit({ records: [], forget: [], meta });
  return count;
}
