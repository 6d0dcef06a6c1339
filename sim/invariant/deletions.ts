// Checks that no node removes a live record that was never deleted, as it might after a peer's disk
// lost it. Detects: the removal of an operator or policy for which no node ever stored a tombstone.
// Misses: the early removal of other kinds (durability.ts).

import { keyText, type Record } from '../../core/crdt/record.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { explainRecord, recordText } from '../check/explanation.ts';

export function deletions(): Checker {
  /** By node, the deletable records on its disk. */
  const held: Map<string, Record>[] = [];
  const deleted = new Set<string>();
  return {
    name: 'deletions',
    assumesHonestPeers: true,
    watches: ['durable', 'disk'],
    observe: (observation, world) => {
      if (observation.kind === 'disk') {
        const rows = [...observation.disk.records()].filter(({ kind }) =>
          world.schema.isDeletable(kind),
        );
        held[observation.node] = new Map(rows.map((row) => [keyText(row), row]));
      }
      if (observation.kind !== 'durable') return undefined;
      const { node, changes } = observation;
      const own = (held[node] ??= new Map());
      let finding: Finding | undefined;
      for (const { records, forget } of changes) {
        for (const record of records) {
          if (world.schema.isDeletable(record.kind)) own.set(keyText(record), record);
          if (world.schema.isTombstone(record)) deleted.add(keyText(record));
        }
        for (const key of forget.map(keyText)) {
          const record = own.get(key);
          own.delete(key);
          if (record !== undefined) world.judged();
          if (record === undefined || deleted.has(key)) continue;
          const end = `n${node} removes ${recordText(record)}, which was never deleted`;
          const invariant = 'only deleted records are removed';
          finding ??= { invariant, nodes: [node], ...explainRecord(world, record, end) };
        }
      }
      return finding;
    },
  };
}
