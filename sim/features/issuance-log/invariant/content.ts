// Checks that each index of the issuance log has one value, on all nodes and at all times.
// Detects: different batches appended at one index, by two nodes or by one node twice.
// After a forged message, it only checks that each disk keeps its own entries.

import { keyText } from '../../../../core/crdt/record.ts';
import { batchKey } from '../../../../core/features/issuance-log/rows.ts';
import { type Checker, on, perDisk } from '../../../check/checker.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import { isForged } from '../../../invariant/history.ts';
import { batchesIn, batchText, LOG } from '../state.ts';

export function logContent(): Checker {
  const shared = new Map<number, { readonly text: string; readonly node: number }>();
  const contentsOn = perDisk((): typeof shared => new Map());
  const hooks = on({
    durable: ({ node, changes }, world) => {
      const own = contentsOn(node, world);
      for (const { place, batch } of batchesIn(changes)) {
        const text = batchText(batch);
        const isOwn = own.has(place);
        const before = own.get(place) ?? shared.get(place);
        if (!isOwn) own.set(place, { text, node });
        if (before === undefined) shared.set(place, { text, node });
        else world.judged();
        if (before === undefined || before.text === text || (!isOwn && isForged(world))) continue;
        const what = `appends ${text} at ${place}, where n${before.node} has ${before.text}`;
        const invariant = 'each log index has the same entry on all nodes';
        const record = keyText(batchKey(LOG, place));
        return { ...nodeFinding(world, invariant, node, what), nodes: [before.node, node], record };
      }
      return undefined;
    },
  });
  return { name: 'log-content', ...hooks };
}
