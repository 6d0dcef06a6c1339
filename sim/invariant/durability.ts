// Checks that durable data is never lost. After each start a disk holds at least what it held
// before, and at the end every node holds at least what remains on any disk.
// Detects: lost, torn or reordered commits; records that vanish or regress, on one node or all.
// Misses: responses ahead of the disk (durable-before-visible.ts); deletable kinds (deletions.ts).

import type { StoredRecord } from '../../core/crdt/record.ts';
import { type Checker, type Finding, perRow } from '../check/checker.ts';
import { includes } from '../check/content.ts';
import { recordFinding, recordText } from '../check/explanation.ts';
import { staleFinding } from '../check/versions.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'nothing acknowledged is lost';
/** When many records are lost, only the first few are reported. */
const MAX_FINDINGS = 3;

export function durability(): Checker {
  const removals = perRow(({ before, after }, { node }, world) => {
    if (!before || after || world.schema.isDeletable(before.kind)) return undefined;
    if (world.ledger.mayLack(node, before, { isOnDisk: true })) return undefined;
    const what = `removes ${recordText(before)} before its retention has ended`;
    return recordFinding(world, INVARIANT, node, before, what);
  });
  return {
    name: 'durability',
    watches: ['durable', 'start'],
    observe: (seen, world) => {
      if (seen.kind !== 'start') return removals.observe(seen, world);
      const [record] = lacking(world, seen.node, seen.node);
      return record && loss(world, seen.node, record);
    },
    atEnd: (world) => {
      const nodes = world.cluster.filter(({ isUp }) => isUp);
      const losses = world.cluster.flatMap(({ index: holder }) => {
        return nodes.flatMap(({ index }) => {
          return lacking(world, index, holder).map((record) => ({ index, record }));
        });
      });
      return losses.slice(0, MAX_FINDINGS).map(({ index, record }) => loss(world, index, record));
    },
  };
}

/** The records that `holder` has committed, and that the disk of `node` wrongly lacks. */
function lacking(world: WorldView, node: number, holder: number): readonly StoredRecord[] {
  const { schema, ledger } = world;
  const { disk } = world.nodes[node]!;
  return [...ledger.volume(holder).rows.values()].filter((record) => {
    world.judged();
    const held = disk.get(record.kind, record.id);
    if (includes(schema, held, record)) return false;
    if (node === holder) return true;
    const isDeletedOnBoth = held === undefined && schema.isTombstone(record);
    return !isDeletedOnBoth && !ledger.mayLack(node, record, { isOnDisk: true });
  });
}

function loss(world: WorldView, node: number, record: StoredRecord): Finding {
  const now = world.nodes[node]!.disk.get(record.kind, record.id);
  const end = now === undefined ? 'lacks it' : 'has a version without that write';
  const what = `must have ${recordText(record)}, but ${end}`;
  return staleFinding(world, INVARIANT, node, { expected: record, held: now }, what);
}
