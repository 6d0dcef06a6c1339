// Reads all records of a kind from the database, a page at a time.
// Invariant: the page size bounds each query, and never the result.

import type { StoredRecord } from '../../core/crdt/record.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Store } from '../../io/store/store.ts';

/** The records whose IDs extend `prefix`, in ID order. */
export async function* scanRecords(
  store: Pick<Store, 'select'>,
  kind: string,
  prefix = '',
): AsyncGenerator<StoredRecord> {
  const limit = LIMITS.selectionPage;
  for (let afterId = prefix; ;) {
    const page = await store.select({ kind, afterId, limit });
    const matching = page.filter(({ id }) => id.startsWith(prefix));
    yield* matching;
    if (matching.length < limit) return;
    afterId = matching.at(-1)!.id;
  }
}
