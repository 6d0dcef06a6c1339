// Checks that a node holds the content of every write that its version vector covers. Each write is
// checked once per disk, when the vector passes it.
// Detects: a vector that advances too far (after the wrong delta, after a lost delta, past a
// superseded write). Misses: content lost later (durability.ts, monotonicity-stored.ts).

import type { Dot } from '../../core/crdt/record.ts';
import { type Checker, type Finding, perDisk } from '../check/checker.ts';
import { includes } from '../check/content.ts';
import { recordText, vectorOfDisk } from '../check/explanation.ts';
import { staleFinding } from '../check/versions.ts';
import { SEEN } from '../world/disk.ts';
import type { WorldView } from '../world/world.ts';

export function vector(): Checker {
  const checkedOn = perDisk((disk) => new Map(vectorOfDisk(disk)));
  return {
    name: 'vector',
    assumesHonestPeers: true,
    watches: ['start', 'durable'],
    observe: (seen, world) => {
      if (seen.kind === 'start') checkedOn(seen.node, world);
      if (seen.kind !== 'durable') return undefined;
      const checked = checkedOn(seen.node, world);
      let finding: Finding | undefined;
      for (const { metadata } of seen.changes) {
        for (const [name, value] of metadata) {
          if (value === null || !name.startsWith(SEEN)) continue;
          const origin = name.slice(SEEN.length);
          for (let seq = (checked.get(origin) ?? 0) + 1; seq <= Number(value); seq++)
            finding ??= judge(world, seen.node, { origin, seq });
          checked.set(origin, Number(value));
        }
      }
      return finding;
    },
  };
}

function judge(world: WorldView, node: number, dot: Dot): Finding | undefined {
  const record = world.ledger.writeAt(dot)?.record;
  if (record === undefined) return undefined;
  world.judged();
  const held = world.nodes[node]!.disk.get(record.kind, record.id);
  if (includes(world.schema, held, record) || world.ledger.mayLack(node, record)) return undefined;
  const has = held === undefined ? 'no such record' : 'a version without that write';
  const what = `has a vector that covers ${recordText(record)}, but its disk has ${has}`;
  const invariant = 'a node has every write that its version vector covers';
  return staleFinding(world, invariant, node, { expected: record, held }, what);
}
