// Checks that each index of the issuance log has one value, on all nodes and at all times.
// Detects: different batches appended at one index, by two nodes or by one node twice.
// With a Byzantine voter, it only checks that each disk keeps its own entries.

import { keyText } from '../../../../core/crdt/record.ts';
import { batchKey } from '../../../../core/features/issuance-log/rows.ts';
import type { Checker, Finding } from '../../../check/checker.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import { batchesIn, batchText, LOG } from '../state.ts';

export function logContent(): Checker {
  /** By log index; with Byzantine nodes, by node and index. */
  const contents = new Map<string, { readonly text: string; readonly node: number }>();
  return {
    name: 'log-content',
    watches: ['durable', 'disk'],
    observe: (observation, world): Finding | undefined => {
      const { node } = observation as { readonly node: number };
      const owner = world.options.liars > 0 ? `${node} ` : '';
      if (observation.kind === 'disk' && owner !== '') {
        for (const key of contents.keys()) if (key.startsWith(owner)) contents.delete(key);
      }
      if (observation.kind !== 'durable') return undefined;
      const { changes } = observation;
      for (const { place, batch } of batchesIn(changes)) {
        const text = batchText(batch);
        const before = contents.get(`${owner}${place}`);
        if (before === undefined) contents.set(`${owner}${place}`, { text, node });
        else world.judged();
        if (before === undefined || before.text === text) continue;
        const what = `appends ${text} at ${place}, where n${before.node} has ${before.text}`;
        const invariant = 'no place of the log has two contents';
        const record = keyText(batchKey(LOG, place));
        return { ...nodeFinding(world, invariant, node, what), nodes: [before.node, node], record };
      }
      return undefined;
    },
  };
}
