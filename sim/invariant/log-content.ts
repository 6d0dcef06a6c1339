// Does the issuance log have one content at each place, on whichever node, and for ever?
// Sees: two nodes, or one node at two times, that append different batches at one place. Cannot see:
// what is shown to auditors, which follows from it. Excuses: where a voter lies, honest nodes may
// come to different logs; what one of them has appended stays all the same, as long as its disk does.

import type { Checker, Finding } from '../check/checker.ts';
import { nodeStory } from '../check/explanation.ts';
import { batchesIn, batchText } from '../check/log-state.ts';

export function logContent(): Checker {
  /** By place; in a world with liars by node and place. */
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
        if (before === undefined || before.text === text) continue;
        const end = `n${node} appends ${text} at ${place}, where n${before.node} has ${before.text}`;
        const promise = 'no place of the log has two contents';
        return { promise, nodes: [before.node, node], story: nodeStory(world, node, end) };
      }
      return undefined;
    },
  };
}
