// Adapts the record store to the view that the CRDT layer reads.

import type { Selection } from '../../crdt/columns.ts';
import type { View } from '../../crdt/view.ts';
import type { RecordReader } from '../contract.ts';

export function viewOf(store: RecordReader): View {
  return {
    load: (keys) => store.records(keys),
    ranges: (ranges, limit) => store.ranges(ranges.map((range) => ({ limit, ...range }))),
    deletables: (after, limit) => {
      const kinds = store.replica.schema.deletable.filter((kind) => kind >= (after?.kind ?? ''));
      const selections = kinds.map((kind): Selection => {
        return { kind, ...(after?.kind === kind && { afterId: after.id }), limit };
      });
      store.need([], selections);
      return selections.flatMap((selection) => store.select(selection)).slice(0, limit);
    },
  };
}
