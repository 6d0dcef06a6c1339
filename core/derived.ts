// What a node derives from records as they are written or come: an index, lists that are outdated,
// counts. Invariant: nothing here changes a record.

import type { Held } from './acme/held.ts';
import { noteEntry } from './acme/logged-order.ts';
import type { Record } from './crdt/record.ts';
import type { Now } from './lib/time.ts';
import { certificateSpec, storedStatus } from './object/records.ts';

/** `keep`: as the cache has it. `isNew`: there was no such record here before, as far as that matters. */
export function derive(
  { keeper, reusable, lists, rates }: Held,
  record: Record,
  keep: 'pass' | 'write',
  isNew: boolean,
  now: Now,
): void {
  if (isNew) rates.note(record, now);
  if (record.kind === 'authorization') reusable[keep](record, now.wallMs);
  if (record.kind === 'order') noteEntry(keeper, record, now.monoMs);
  if (record.kind !== 'certificate') return;
  keeper?.log.lacks(record.id, now.monoMs);
  if (storedStatus(record, 'status') === 'revoked') lists.outdate(certificateSpec(record).ca);
}
