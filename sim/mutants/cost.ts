// Defects that leave every result correct, but copy far more data than necessary.

import { asObject, type Mutant, onCommit, onDeltaSent } from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import type { Decision } from '../plan/plan.ts';

/** Node 1 starts empty, and needs about 20 seconds to download the certificates of node 0. */
const DOWNLOAD = { clients: 0, archive: 120, pageRecords: 2, delayUs: 150_000, safetySecs: 15 };

export const COST: readonly Mutant[] = [
  {
    name: 'sends sketches that cannot be decoded',
    what: 'every repair falls back to a full sync',
    catchers: ['repair-cost'],
    seeds: 1,
    options: { clients: 0, archive: 20, safetySecs: 10 },
    script: [
      { kind: 'damage', atUs: 5 * SECOND, node: 1, loses: 'certificate', pick: 0, downUs: SECOND },
    ],
    build: onDeltaSent((delta) => {
      const cells = asObject(delta['repair'])?.['cells'];
      if (!Array.isArray(cells)) return delta;
      return { ...delta, repair: { kind: 'sketch', cells: ['1', ...cells.slice(1)] } };
    }),
  },
  {
    name: 'omits the checkpoint from download cursors',
    what: 'a download starts over when its source restarts',
    catchers: ['download-cost'],
    seeds: 1,
    options: DOWNLOAD,
    script: [restart(0)],
    build: onDeltaSent((delta) => {
      const { checkpoint, ...next } = asObject(delta['next']) ?? {};
      return checkpoint === undefined ? delta : { ...delta, next };
    }),
  },
  {
    name: 'does not store its download cursor',
    what: 'a download starts over when the new node restarts',
    catchers: ['download-cost'],
    seeds: 1,
    options: DOWNLOAD,
    script: [restart(1)],
    build: onCommit((apply, changes) => {
      const kept = [...changes.metadata].filter(([name]) => !name.startsWith('cursor/'));
      apply({ ...changes, metadata: new Map(kept) });
    }),
  },
];

function restart(node: number): Decision {
  return { kind: 'crash', atUs: 8 * SECOND, node, boundary: 0, downUs: SECOND };
}
