// Keeps a CRL's encoded entries in sorted pages, so that a change rewrites only its own page.
// Invariant: a page holds columns, some 90 bytes an entry, and no objects for the garbage collector.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { chunks } from '../../api/find.ts';

export interface Entry {
  /** Sorts the entries. It has no spaces. */
  readonly key: string;
  readonly expiresMs: number;
  readonly der: Uint8Array;
}

export interface Page {
  readonly firstKey: string;
  readonly keys: string;
  readonly expiresMs: Float64Array;
  readonly der: Uint8Array;
}

/** Splits evenly, or each addition to a full page would create a page of one entry. */
export function toPages(entries: readonly Entry[], maxEntries: number): Page[] {
  const size = Math.ceil(entries.length / Math.ceil(entries.length / maxEntries));
  return chunks(entries, size).map((part) => ({
    firstKey: part[0]!.key,
    keys: part.map(({ key }) => key).join(' '),
    expiresMs: Float64Array.from(part.map(({ expiresMs }) => expiresMs)),
    der: Buffer.concat(part.map(({ der }) => der)),
  }));
}

export function expiredKeys({ keys, expiresMs }: Page, byMs: number): readonly string[] {
  if (Math.min(...expiresMs) > byMs) return [];
  return keys.split(' ').filter((_, at) => expiresMs[at]! <= byMs);
}

/** Sets or deletes the entry of each key in `changes`. Other requests run between pages. */
export async function changePages(
  pages: readonly Page[],
  changes: ReadonlyMap<string, Entry | undefined>,
  maxEntries: number,
): Promise<Page[]> {
  const byPage = Map.groupBy(changes.keys(), (key) => pages.findLast((p) => p.firstKey <= key));
  const changed = new Map<Page | undefined, Page[]>();
  for (const [page, keys] of byPage) {
    const kept = page ? entriesIn(page).filter(({ key }) => !changes.has(key)) : [];
    const entries = [...kept, ...keys.flatMap((key) => changes.get(key) ?? [])];
    entries.sort((a, b) => (a.key < b.key ? -1 : 1));
    changed.set(page, toPages(entries, maxEntries));
    await nextTurn();
  }
  // Keys before the first page are grouped under `undefined`.
  return [undefined, ...pages].flatMap((page) => changed.get(page) ?? page ?? []);
}

function entriesIn({ keys, expiresMs, der }: Page): Entry[] {
  let end = 0;
  return keys.split(' ').map((key, at) => {
    // An entry is under 128 bytes, so its second byte is the length of the rest (X.690 §8.1.3.4).
    const start = end;
    end += 2 + der[start + 1]!;
    return { key, expiresMs: expiresMs[at]!, der: der.subarray(start, end) };
  });
}
